using System.Collections.Immutable;
using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Reports;

/// <summary>
/// Takes the records that were rescued after a site loss out of a history. The checkers then report any other record
/// that is missing, and any rescued one that is read later. The failover skips offsets, so those identify a record.
/// </summary>
internal sealed class SiteLosses
{
    /// <summary>For each rescued record, the index of the operation that reports it.</summary>
    private readonly Dictionary<(int Key, long Offset), long> _rescued = [];
    private readonly List<string> _torn = [];
    private readonly SortedDictionary<long, (int Records, long From, long To)> _acknowledged = [];
    private readonly History _history;

    public SiteLosses(History history)
    {
        Surviving = _history = history;
        foreach (Operation loss in history.With(function => function == Functions.Rescued))
        {
            _acknowledged[loss.Index] = (0, long.MaxValue, 0);
            foreach ((int key, ImmutableArray<PlacedValue> records) in loss.Polls().SelectMany(poll => poll.ByKey))
            {
                foreach (PlacedValue record in records)
                    _rescued[(key, record.Offset)] = loss.Index;
            }
        }

        if (_acknowledged.Count > 0)
            Surviving = new(OperationBuffer.ToList(history.Operations.Select(Strip)));
    }

    public History Surviving { get; }

    public IEnumerable<RunCheck> Checks => _acknowledged.Count == 0 ? [] :
    [
        new(
            "lost-with-site", "An acknowledged record was lost with its site, and rescued from the site's disks",
            _acknowledged.Values.Sum(loss => loss.Records),
            [
                .. from loss in _acknowledged.Values
                   where loss.Records > 0
                   select $"{Text.Of(loss.Records)} acknowledged from {Text.Clock(loss.From)} to {Text.Clock(loss.To)}",
            ])
        {
            Allowed = "a failover loses what followed the last backup point",
        },
        new("torn-by-site-loss", "A failover lost a part of a transaction", _torn.Count, [.. _torn.Take(8)]),
    ];

    private Operation Strip(Operation operation)
    {
        if (operation.Function == Functions.Rescued)
            return Replace(operation, new Told(""));
        if (operation.Value is not Steps steps)
            return operation;

        Operation? end = operation.Type == OperationType.Invoke ? _history.Pairs.PartnerOf(operation) : operation;
        List<Send> sent = end?.Sends() ?? [];
        List<Send> lost = sent.FindAll(send => send.Offset is { } offset && IsLost(end!, send.Key, offset));
        if (operation.Type == OperationType.Ok && lost.Count > 0)
            Count(operation, lost, isPartial: lost.Count < sent.Count);
        return Replace(operation, new Steps(
        [
            .. from step in steps.All
               where step is not Send send || !lost.Exists(each => (each.Key, each.Value) == (send.Key, send.Value))
               select step is Poll poll ? Strip(operation, poll) : step,
        ]));
    }

    private Poll Strip(Operation operation, Poll poll) => new(poll.ByKey
        .Select(key => (key.Key, Left: key.Value.RemoveAll(record => IsLost(operation, key.Key, record.Offset))))
        .Where(key => !key.Left.IsEmpty).ToImmutableSortedDictionary(key => key.Key, key => key.Left));

    private bool IsLost(Operation told, int key, long offset) => _rescued.GetValueOrDefault((key, offset)) > told.Index;

    private void Count(Operation write, List<Send> lost, bool isPartial)
    {
        long loss = _rescued[(lost[0].Key, lost[0].Offset!.Value)];
        (int records, long from, _) = _acknowledged[loss];
        _acknowledged[loss] = (records + lost.Count, Math.Min(from, write.Time), write.Time);
        if (isPartial && write.Function == Functions.Txn)
            _torn.Add($"operation {write.Index}: only {lost.Count} of its records were lost");
    }

    private static Operation Replace(Operation operation, OperationValue value) => new(
        operation.Index, operation.Time, operation.Process, operation.Type, operation.Function, value, operation.Error);
}
