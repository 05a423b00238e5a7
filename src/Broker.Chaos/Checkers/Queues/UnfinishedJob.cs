using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>
/// Every written job ends accepted, expired or dead-lettered. An accept in doubt may have counted, but a transaction
/// in doubt has counted only if it left a result.
/// </summary>
internal sealed class UnfinishedJob : IChecker
{
    public string Name => "unfinished-job";

    public IEnumerable<Anomaly> Check(History history)
    {
        HashSet<int> keys = [.. history.With(name => name == Jobs.Queue).SelectMany(each => ((Keys)each.Value).All)];
        JobIndex jobs = JobIndex.Of(history);
        return from sent in history.CompletionsOf(kind => keys.Count > 0 && kind.HasAll(Contents.Sends))
               from send in sent.Sends()
               where keys.Contains(send.Key)
               let later = jobs.OperationsOn(new Register(send.Key, send.Value))
               where (sent.Type == OperationType.Ok || later.Count > 0)
                   && !later.Exists(each => Finishes(each, send.Value))
               select new Anomaly(
                   Name,
                   $"key {send.Key}: job {send.Value} was never accepted, expired or dead-lettered",
                   [sent, .. later.TakeLast(4)]);
    }

    private static bool Finishes(Operation operation, long value) => operation.Function switch
    {
        Jobs.Accept => operation.Type != OperationType.Fail,
        Jobs.Process => operation.Type == OperationType.Ok,
        Jobs.Result => true,
        Jobs.Expired => Jobs.TimeToLiveOf(value) is not null,
        _ => operation.Function == Jobs.DeadLetter,
    };
}
