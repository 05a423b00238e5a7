namespace Broker.Chaos.Workloads;

/// <summary>
/// One more record for each key, so that the final reads pass all that stands before it: also what a transaction wrote
/// of which nobody knows whether it was committed.
/// </summary>
internal static class LastWords
{
    public static async Task SayAsync(
        Stage stage, IEnumerable<int> keys, Func<long> nextValue, KnownOffsets known, CancellationToken token)
    {
        await using QueueClient speaking = new(stage, new ValueCounter(), known);
        foreach (int key in keys)
        {
            await stage.InsistAsync(() => speaking.SendAsync(key, nextValue()), token);
        }
    }
}
