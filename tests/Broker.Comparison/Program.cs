using System.Net.Sockets;
using Broker.Comparison;
using Broker.Comparison.Wire;
using Broker.Model;

const string Usage = """
    Sends the same random requests to Kafka and to this broker, and prints the responses that differ.

      --kafka HOST:PORT    a running Kafka with the settings in this folder's README
      --broker HOST:PORT   a running broker with the same settings
      --seed N             the first seed (default: random)
      --count N            the number of sequences (default: 100)
      --length N           the steps of each sequence (default: 24)
      --steps 'STEP ...'   one sequence, as a difference prints it
      --shrink N           the number of differences to shrink (default: 5)
      --record FOLDER      write Kafka's responses as fixtures; needs no --broker
      --replay FOLDER      compare with fixtures; needs no --kafka
    """;
string[] known =
    ["--kafka", "--broker", "--seed", "--count", "--length", "--steps", "--shrink", "--record", "--replay"];
Dictionary<string, string> options =
    args.Chunk(2).DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], pair => pair[^1]);
if (args.Length % 2 > 0 || options.Keys.Except(known).Any()
    || options.ContainsKey("--kafka") == options.ContainsKey("--replay")
    || options.ContainsKey("--broker") == options.ContainsKey("--record"))
{
    Console.Error.WriteLine(Usage);
    return 2;
}

try
{
    return await RunAsync();
}
catch (Exception e) when (e is IOException or SocketException or FormatException)
{
    Console.Error.WriteLine(e.Message);
    return 2;
}

async Task<int> RunAsync()
{
    (Cluster? kafka, Cluster? broker) = (await ConnectAsync("--kafka"), await ConnectAsync("--broker"));
    int first = Number("--seed", Random.Shared.Next(1_000_000, 1_000_000_000));
    int[] seeds = [.. Enumerable.Range(first, Number("--count", 100))];
    Sequence[] sequences = options.TryGetValue("--steps", out string? steps)
        ? [Sequence.Parse(steps)]
        : Array.ConvertAll(seeds, seed => Sequence.Of(seed, Number("--length", 24)));
    if (kafka is not null && steps is null)
        Console.WriteLine($"seeds {seeds[0]} to {seeds[^1]}");
    if (broker is null)
    {
        Recording[] recordings = await Comparer.MapAsync(sequences, each => Comparer.RecordAsync(kafka!, each));
        foreach (var theme in seeds.Zip(recordings).GroupBy(each => Sequence.ThemeOf(each.First), each => each.Second))
            Recording.Write(Path.Combine(options["--record"], $"{theme.Key}.txt"), [.. theme]);
        return 0;
    }

    Outcome[] outcomes = kafka is null
        ? await Comparer.MapAsync(
            [.. Directory.GetFiles(options["--replay"], "*.txt").Order().SelectMany(Recording.Read)],
            each => Comparer.ReplayAsync(broker, each))
        : await Comparer.MapAsync(
            sequences, async each => await Comparer.ReplayAsync(broker, await Comparer.RecordAsync(kafka, each)));
    Outcome[] failures = [.. outcomes.Where(each => each.Failure is not null)];
    foreach ((int index, Outcome failure) in failures.Index())
    {
        bool shrinks = kafka is not null && index < Number("--shrink", 5);
        Console.WriteLine($"{(shrinks ? await Comparer.ShrinkAsync(kafka!, broker, failure) : failure).Failure}\n");
    }

    Console.WriteLine($"{outcomes.Length} sequences, {outcomes.Sum(each => each.Compared.Count)} responses: "
        + $"{failures.Length} differ, and {outcomes.Count(each => each.HasDiverged)} ended at an intended difference");
    return failures.Length > 0 ? 1 : 0;
}

int Number(string option, int fallback) => !options.TryGetValue(option, out string? text) ? fallback
    : int.TryParse(text, out int value) && value >= (option is "--seed" or "--shrink" ? 0 : 1) ? value
    : throw new FormatException($"{option} is '{text}'; use a positive whole number");

async Task<Cluster?> ConnectAsync(string option) => !options.TryGetValue(option, out string? text) ? null
    : HostAndPort.TryParse(text, out HostAndPort address) ? await Cluster.ConnectAsync(address)
    : throw new FormatException($"{option} is '{text}'; use HOST:PORT");
