using Broker.Protocol;
using Broker.Protocol.Admin.Tracing;
using Broker.Protocol.Records;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Traces the dead letters of a queue by a header, and compares the result with their log.</summary>
internal sealed class TraceLetters() : OperatorAction("trace", weight: 1)
{
    public override bool IsAudited => true;

    public override bool IsChange => false;

    public override string Draw(StepGenerator draw)
    {
        string name = draw.Queue();
        return $"produce {name}; work {name} mixed; {Verb} {name}";
    }

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        string topic = $"{step.Name}.dlq";
        if (before[topic] is null)
            return null;

        List<(int Partition, long Offset)> found = [];
        TraceRequest request = new(step.Name, 0, null, $"header:{QueueHeaders.DeadLetterGroup}", [topic]);
        do
        {
            TracePage page = await context.Calls.RunAsync(TraceOperations.Trace, request);
            if (page.Gaps.FirstOrDefault(gap => gap.Cause != "deleted") is { } missed)
                throw new RetryException(missed.Detail);
            found.AddRange(page.Matches.Select(each => (each.Partition, each.Offset)));
            request = request with { Cursor = page.Next };
        }
        while (request.Cursor is not null);

        return new("every stored dead letter once", after => found.Distinct().Count() == found.Count
            && before.In(topic).Intersect(after.Records).Where(each => each.FailedIn == step.Name)
                .All(each => found.Contains((each.At.Partition, each.Offset))));
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) =>
        code == ErrorCode.UnknownTopicOrPartition && view[$"{step.Name}.dlq"] is null;
}
