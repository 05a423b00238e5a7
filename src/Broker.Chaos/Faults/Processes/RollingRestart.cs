using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class RollingRestart : Fault
{
    public override string Name => "rolling";

    public override string Description => "a controlled shutdown and restart of each broker in turn";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.All];

    public override int Impairs(int victims, int brokers) => 1;

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        foreach (Node node in victims)
        {
            await node.StopAsync();
            await node.StartAsync();
            await rig.Cluster.WaitReadyAsync(node, CancellationToken.None);
        }

        return "";
    }

    // It is over when it has begun.
    public override Task EndAsync(Rig rig) => Task.CompletedTask;
}
