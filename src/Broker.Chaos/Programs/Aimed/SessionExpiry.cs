using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;
using Broker.Client;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>Has the effect of a pause beyond the session timeout: an instance commits after it was replaced.</summary>
internal sealed class SessionExpiry : AimedFault
{
    /// <summary>Longer than Kafka's default heartbeat interval, so that another instance takes over.</summary>
    private static readonly TimeSpan Takeover = TimeSpan.FromSeconds(4);

    private Trap? _commit;
    private LaunchedProcess? _paused;

    public override string Name => "session-expiry";

    public override string Description => "the program is paused just before a commit, and removed from its group";

    public override string Requirement => "commit offsets in a consumer group";

    protected override Moment Moments => Moment.Commit | Moment.TransactionOffsets;

    public override bool AppliesTo(ProgramTraffic traffic) =>
        base.AppliesTo(traffic) && (traffic.Seen & (Moment.Rejoin | Moment.RebalanceNotice)) != 0;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        _commit = program.Traffic.Hold(Moments, isOnce: true);
        if (await WaitForAsync(_commit, program) is not { } held)
            return null;
        _paused = program.Find(held.Instance);
        _paused?.Pause();
        await using BrokerClient client = BrokerClient.Create(program.Connection);
        if (!await program.Traffic.Sessions.ExpireMembersAsync(held.Instance, client, program.Ended))
            return null;
        if (program.Options.Instances > 1)
            await Deadline.SleepAsync(Takeover, program.Ended);
        return $"instance {held.Instance} lost its partitions with its {held.Name} in flight";
    }

    protected override Task HealAsync(UserProgram program)
    {
        _commit?.Dispose();
        _paused?.Resume();
        return Task.CompletedTask;
    }
}
