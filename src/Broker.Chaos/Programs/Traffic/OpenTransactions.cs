using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>Defers the effects of transactions on records until they end. Ignores those beyond its limit.</summary>
internal sealed class OpenTransactions
{
    private const int Limit = 100_000;

    private readonly Dictionary<string, List<RecordMark>> _open = [];
    private int _count;

    public void Add(string transaction, RecordStep step, IEnumerable<long> ids)
    {
        foreach (long id in ids.Take(Limit - _count))
        {
            (_open.GetValueOrDefault(transaction) ?? (_open[transaction] = [])).Add(new(id, step));
            _count++;
        }
    }

    /// <summary>Marks the transaction's records on the message that ends it, and returns that.</summary>
    public Exchange End(string transaction, bool isCommitted, Exchange exchange)
    {
        if (!_open.Remove(transaction, out List<RecordMark>? marks))
            return exchange;
        _count -= marks.Count;
        exchange.Marks.AddRange(marks.Select(mark => isCommitted ? mark : new(mark.Id, RecordStep.Aborted)).Distinct());
        return exchange;
    }
}
