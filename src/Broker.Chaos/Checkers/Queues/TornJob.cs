using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>A job has one result if a transaction has finished it, and otherwise none.</summary>
internal sealed class TornJob : IChecker
{
    public string Name => "torn-job";

    public IEnumerable<Anomaly> Check(History history)
    {
        JobIndex jobs = JobIndex.Of(history);
        return from job in jobs.All
               let operations = jobs.OperationsOn(job)
               let flaw = FlawOf(operations)
               where flaw is not null
               select new Anomaly(Name, $"key {job.Key}: job {job.Value} {flaw}", [.. operations.TakeLast(6)]);
    }

    private static string? FlawOf(List<Operation> operations) =>
        operations.Count(each => each.Function == Jobs.Result) switch
        {
            0 when operations.Exists(each => each is { Function: Jobs.Process, Type: OperationType.Ok }) =>
                "was accepted in a committed transaction, and has no result",
            0 => null,
            > 1 => "has more than one result",
            _ when !operations.Exists(each => each is { Function: Jobs.Process, Type: not OperationType.Fail }) =>
                "has a result, although all its transactions were aborted",
            _ when operations.Exists(each => each.Function is Jobs.DeadLetter or Jobs.Expired) =>
                "has both a result and a dead letter",
            _ => null,
        };
}
