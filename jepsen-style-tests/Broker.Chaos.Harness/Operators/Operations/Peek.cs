using Broker.Protocol;
using Broker.Protocol.Admin;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Looks at the jobs of a queue, and compares them with its log.</summary>
internal sealed class Peek() : OperatorAction("peek", weight: 2)
{
    public override bool IsAudited => true;

    public override bool IsChange => false;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { IsQueue: true })
            return null;

        (int Id, int Partition, long Offset)[] shown =
        [
            .. from job in await context.Calls.PeekAsync(step.Name)
               select (MessageFormat.IdOf(job.Value, new(step.Name, job.Partition)), job.Partition, job.Offset),
        ];
        return new("every waiting job once, in order", after =>
        {
            HashSet<int> owed = [.. context.Ledger.Owed.Where(id => !context.Ledger.WasDelivered(id))];
            return shown.SequenceEqual(shown.Distinct().OrderBy(job => (job.Partition, job.Offset)))
                && before.In(step.Name).Intersect(after.Records).Where(each => each.IsLive && owed.Contains(each.Id))
                    .All(each => shown.Contains((each.Id, each.At.Partition, each.Offset)));
        });
    }

    public override bool IsCause(ErrorCode code, Step step, ClusterView view) => IsMissing(code, step, view);

    /// <summary>Whether a late deletion explains the error.</summary>
    public static bool IsMissing(ErrorCode code, Step step, ClusterView view) =>
        code is ErrorCode.GroupIdNotFound or ErrorCode.UnknownTopicOrPartition or ErrorCode.InvalidConfig
            or ErrorCode.InvalidRequest
        && view[step.Name] is not { IsQueue: true };
}
