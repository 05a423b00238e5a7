namespace Broker.Chaos.Workloads;

/// <summary>
/// Unique values are sent to partitions, and polled from partitions that each client assigns to itself.
/// </summary>
internal sealed class Queue : IWorkload
{
    private const int Topics = 2;
    private const int PartitionsOfEach = 3;
    private const double ChanceToAssign = 0.01;

    private readonly ValueCounter _values = new();
    private readonly KnownOffsets _known = new();

    public string Name => "queue";

    public async Task PrepareAsync(Stage stage, CancellationToken token)
    {
        for (int topic = 0; topic < Topics; topic++)
        {
            await stage.CreateTopicAsync(stage.Names.Topic($"queue-{topic}"), PartitionsOfEach, token);
        }
    }

    public async Task PlayAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using QueueClient playing = new(stage, _values, _known);
        await stage.TakeTurnsAsync(
            () => !playing.IsAssigned || dice.NextDouble() < ChanceToAssign
                ? playing.AssignAsync(stage.Keys.Some(dice))
                : dice.Next(2) == 0 ? playing.SendAsync(dice.Next(stage.Keys.Count)) : playing.PollAsync(),
            until);
    }

    public Task ReadBackAsync(Stage stage, CancellationToken token) =>
        FinalReads.RunAsync(stage, _known.ToDictionary(), token);
}
