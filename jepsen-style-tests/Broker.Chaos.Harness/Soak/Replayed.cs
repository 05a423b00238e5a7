using Broker.Chaos.Workloads;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// A workload whose first client keeps reading partitions from their start, so that evicted records are read during
/// the faults, and not only in the final reads.
/// </summary>
internal sealed class Replayed(IWorkload workload) : IWorkload
{
    private const int PollsPerReplay = 50;

    public string Name => workload.Name;

    public Task PrepareAsync(Stage stage, CancellationToken token) => workload.PrepareAsync(stage, token);

    public Task PlayAsync(Stage stage, int client, CancellationToken until) =>
        client == 0 ? ReplayAsync(stage, until) : workload.PlayAsync(stage, client, until);

    public Task ReadBackAsync(Stage stage, CancellationToken token) => workload.ReadBackAsync(stage, token);

    private static async Task ReplayAsync(Stage stage, CancellationToken until)
    {
        Random dice = stage.DiceOf(0);
        await using QueueClient reading = new(stage, new ValueCounter(), new KnownOffsets());
        int turns = 0;
        await stage.TakeTurnsAsync(
            () => !reading.IsAssigned || ++turns % PollsPerReplay == 0
                ? reading.AssignAsync([dice.Next(stage.Keys.Count)], fromBeginning: true)
                : reading.PollAsync(),
            until);
    }
}
