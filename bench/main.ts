// `npm run bench -- [NAME] [OPTIONS]`
import { BENCHMARKS, chosenBenchmark } from "./benchmarks";
import { runBenchmark } from "./harness/index";

const [name, words] = chosenBenchmark(process.argv.slice(2));
void runBenchmark(name, BENCHMARKS[name]!, words);
