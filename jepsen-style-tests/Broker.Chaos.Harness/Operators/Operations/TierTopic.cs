using Broker.Protocol;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Moves the records of a topic to remote storage.</summary>
internal sealed class TierTopic() : OperatorAction("tier", weight: 2)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        (string Key, string Value)[] configs =
            [("remote.storage.enable", "true"), ("segment.bytes", "2048"), ("local.retention.bytes", "0")];
        await context.Calls.ConfigureAsync(OperatorCalls.TopicResource, step.Name, configs);
        return new("the new configs", after => configs.All(each => after[step.Name]?.Configs[each.Key] == each.Value));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.UnknownTopicOrPartition && view[step.Name] is null;
}
