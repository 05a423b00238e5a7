using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Creates an ordinary topic.</summary>
internal sealed class CreateTopic() : OperatorAction("create-topic", weight: 2)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        CreateTopicsRequest request = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        request.Topics.Add(new() { Name = step.Name, NumPartitions = 1, ReplicationFactor = 3 });
        var result = (await context.Calls.SendAsync(request, 7)).Topics[0];
        OperatorCalls.Check(result.ErrorCode, result.ErrorMessage);
        return new("a new topic", after => before[step.Name] is null && after[step.Name]?.Id == result.TopicId);
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.TopicAlreadyExists && view[step.Name] is not null;
}
