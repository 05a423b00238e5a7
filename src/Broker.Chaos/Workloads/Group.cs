using Broker.Chaos.Clients;

namespace Broker.Chaos.Workloads;

/// <summary>
/// Some clients send, others are members of one group that reads what is sent: they commit, look what is committed,
/// leave and come back. In the end the group has read everything.
/// </summary>
internal sealed class Group : IWorkload
{
    private const string Topic = "group";
    private const int Partitions = 6;
    private const int Members = 4;
    private const double ChanceToCommit = 0.3;
    private const double ChanceToLook = 0.05;
    private const double ChanceToLeave = 0.003;

    private readonly ValueCounter _values = new();
    private readonly KnownOffsets _known = new();

    public string Name => "group";

    public string? ReasonAgainst(IClientLibrary library) => library.LacksGroups;

    public Task PrepareAsync(Stage stage, CancellationToken token) =>
        stage.CreateTopicAsync(stage.Names.Topic(Topic), Partitions, token);

    public Task PlayAsync(Stage stage, int client, CancellationToken until) =>
        client < Members ? ReadAsync(stage, client, until) : SendAsync(stage, client, until);

    public async Task ReadBackAsync(Stage stage, CancellationToken token)
    {
        IReadOnlyDictionary<int, long> highest = _known.ToDictionary();
        await using (GroupClient last = new(stage, [stage.Names.Topic(Topic)], new KnownOffsets()))
        {
            await last.FinishAsync(highest, token);
        }

        await FinalReads.RunAsync(stage, highest, token);
    }

    private async Task SendAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using QueueClient sending = new(stage, _values, _known);
        await stage.TakeTurnsAsync(() => sending.SendAsync(dice.Next(stage.Keys.Count)), until);
    }

    private async Task ReadAsync(Stage stage, int client, CancellationToken until)
    {
        Random dice = stage.DiceOf(client);
        await using GroupClient member = new(stage, [stage.Names.Topic(Topic)], _known);
        await stage.TakeTurnsAsync(
            () => !member.IsSubscribed ? member.SubscribeAsync()
                : dice.NextDouble() < ChanceToLeave ? member.LeaveAsync()
                : dice.NextDouble() < ChanceToLook ? member.LookAsync()
                : member.HasUncommitted && dice.NextDouble() < ChanceToCommit ? member.CommitAsync()
                : member.PollAsync(),
            until);
    }
}
