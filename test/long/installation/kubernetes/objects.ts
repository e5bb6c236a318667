// The fields of Kubernetes's objects that the stand-in for the kubelet reads.
export type Texts = Record<string, string>;

export interface Metadata {
  name: string;
  namespace: string;
  uid: string;
  labels?: Texts;
  deletionTimestamp?: string;
}

export interface Container {
  name: string;
  image: string;
  command?: string[];
  args?: string[];
  env: {
    name: string;
    value?: string;
    valueFrom?: { fieldRef?: { fieldPath: string }; configMapKeyRef?: { name: string; key: string } };
  }[];
  envFrom?: { secretRef: { name: string } }[];
  ports?: { name: string; containerPort: number }[];
  volumeMounts: { name: string; mountPath: string }[];
  readinessProbe?: { httpGet: { path: string; port: string } };
  lifecycle?: { preStop: { exec: { command: string[] } } };
}

export interface Volume {
  name: string;
  persistentVolumeClaim?: { claimName: string };
  projected?: { sources: { secret: { name: string; items?: { key: string; path: string }[] } }[] };
}

export interface PodObject {
  metadata: Metadata;
  spec: { nodeName?: string; restartPolicy: string; containers: [Container]; volumes: Volume[] };
}

export interface Claim {
  metadata: Metadata;
  spec: { storageClassName: string; resources: { requests: { storage: string } } };
}

/** A Secret or a ConfigMap. */
export interface Stored {
  metadata: Metadata;
  data?: Texts;
}

export interface EndpointSlice {
  metadata: Metadata;
  endpoints: { addresses: string[]; hostname?: string; conditions: { ready?: boolean } }[] | null;
}

export interface Service {
  metadata: Metadata;
  spec: { clusterIP: string };
}

/** The objects of one namespace at one moment. Secrets are decoded. */
export interface Stores {
  readonly secrets: ReadonlyMap<string, Texts>;
  readonly configMaps: ReadonlyMap<string, Texts>;
  readonly claims: readonly Claim[];
}
