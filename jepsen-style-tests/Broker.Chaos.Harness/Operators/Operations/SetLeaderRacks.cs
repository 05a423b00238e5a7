using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Names the racks that should lead a topic, so that leadership moves during the later steps.</summary>
internal sealed class SetLeaderRacks() : OperatorAction("leader-racks", weight: 1)
{
    private const string Config = "leader.racks";

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()} {draw.Maybe(0.5, "reversed")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        string racks = step.Has("reversed") ? "rack-3,rack-2" : "rack-2,rack-3";
        await context.Calls.ConfigureAsync(OperatorCalls.TopicResource, step.Name, (Config, racks));
        return new($"the leader racks {racks}", after => after[step.Name]?.Configs[Config] == racks);
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.UnknownTopicOrPartition && view[step.Name] is null;
}
