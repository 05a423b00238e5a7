using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Raises the number of partitions to two or three.</summary>
internal sealed class Grow() : OperatorAction("grow", weight: 2)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()} {draw.Maybe(0.3, "more")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        CreatePartitionsRequest request = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        request.Topics.Add(new() { Name = step.Name, Count = CountOf(step) });
        var result = (await context.Calls.SendAsync(request, 3)).Results[0];
        OperatorCalls.Check(result.ErrorCode, result.ErrorMessage);
        return new($"{CountOf(step)} partitions", after => after[step.Name]?.Partitions == CountOf(step));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => code switch
    {
        ErrorCode.UnknownTopicOrPartition => view[step.Name] is null,
        ErrorCode.InvalidPartitions => view[step.Name]?.Partitions >= CountOf(step),
        _ => false,
    };

    private static int CountOf(Step step) => step.Has("more") ? 3 : 2;
}
