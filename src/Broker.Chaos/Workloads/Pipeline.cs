namespace Broker.Chaos.Workloads;

/// <summary>
/// Half of the clients send bursts that fill a partition's pipeline. The others poll all partitions, which are enough
/// for a fetch session with at least one of five brokers.
/// </summary>
internal sealed class Pipeline : IWorkload
{
    private const int Partitions = 36;
    private const int Burst = 12;

    private readonly ValueCounter _values = new();
    private readonly KnownOffsets _known = new();

    public string Name => "pipeline";

    public Task PrepareAsync(Stage stage, CancellationToken token) =>
        stage.CreateTopicAsync(stage.Names.Topic("pipeline"), Partitions, token);

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using QueueClient playing = new(stage, _values, _known);
        await stage.TakeTurnsAsync(
            () => client % 2 == 0 ? playing.SendBurstAsync(dice.Next(stage.Keys.Count), Burst)
                : playing.IsAssigned ? playing.PollAsync()
                : playing.AssignAsync([.. stage.Keys.All]),
            until);
    }

    public Task ReadBackAsync(Stage stage, CancellationToken token) =>
        FinalReads.RunAsync(stage, _known.ToDictionary(), token);
}
