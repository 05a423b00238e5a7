using Broker.Comparison.Steps;
using Broker.Comparison.Wire;

namespace Broker.Comparison;

/// <summary>Records a sequence on Kafka, replays it on this broker, and shrinks it if a response differs.</summary>
internal static class Comparer
{
    public static async Task<Recording> RecordAsync(Cluster kafka, Sequence sequence)
    {
        List<Exchange> all = [];
        await RunAsync(kafka, sequence, kafka.Versions, null, exchange =>
        {
            all.Add(exchange);
            return true;
        });
        return new(sequence, kafka.Versions, all);
    }

    public static async Task<Outcome> ReplayAsync(Cluster broker, Recording recording)
    {
        Outcome outcome = new(recording.Sequence);
        IReadOnlyList<Exchange> expected = recording.Exchanges;
        bool isComplete = await RunAsync(
            broker, recording.Sequence, recording.Versions, expected,
            own => outcome.Add(expected.ElementAtOrDefault(outcome.Compared.Count), own));
        if (isComplete && outcome.Compared.Count < expected.Count)
            outcome.Add(expected[outcome.Compared.Count], new("none", "", "no request was sent"));
        return outcome;
    }

    /// <summary>Removes halves, quarters and so on, as long as a response of the same API differs.</summary>
    public static async Task<Outcome> ShrinkAsync(Cluster kafka, Cluster broker, Outcome failure)
    {
        for (int size = failure.Sequence.Steps.Length / 2; size > 0; size /= 2)
        {
            for (int end = failure.Sequence.Steps.Length; end >= size; end -= size)
            {
                (string, int)[] steps = failure.Sequence.Steps;
                Sequence shorter = new([.. steps[..(end - size)], .. steps[end..]]);
                Outcome outcome = await ReplayAsync(broker, await RecordAsync(kafka, shorter));
                failure = outcome.Failure is not null && outcome.FailedApi == failure.FailedApi ? outcome : failure;
            }
        }

        return failure;
    }

    /// <summary>Runs several sequences at a time.</summary>
    public static async Task<TResult[]> MapAsync<T, TResult>(T[] items, Func<T, Task<TResult>> map)
    {
        var results = new TResult[items.Length];
        ParallelOptions options = new() { MaxDegreeOfParallelism = 8 };
        await Parallel.ForAsync(0, items.Length, options, async (i, _) => results[i] = await map(items[i]));
        return results;
    }

    /// <summary>Returns false if <paramref name="continues"/> ended the sequence.</summary>
    private static async Task<bool> RunAsync(
        Cluster cluster,
        Sequence sequence,
        ApiVersions versions,
        IReadOnlyList<Exchange>? expected,
        Func<Exchange, bool> continues)
    {
        using Session session = new(cluster, versions, expected);
        StepTable table = new(session);
        await table.SetUpAsync();
        try
        {
            foreach ((string name, int seed) in sequence.Steps)
            {
                Exchange[] stuck = [];
                try
                {
                    session.Dice = new(seed);
                    await table.RunAsync(name);
                }
                catch (Exception e) when (e is TimeoutException or OperationCanceledException)
                {
                    stuck = [new($"{name} -", "", $"stuck: {e.Message}")];
                }

                if (!session.TakeExchanges().Concat(stuck).All(continues) || stuck is not [])
                    return false;
            }

            return true;
        }
        finally
        {
            await table.TearDownAsync();
        }
    }
}
