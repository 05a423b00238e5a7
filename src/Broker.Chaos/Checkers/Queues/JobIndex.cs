using Broker.Chaos.Histories;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Checkers.Queues;

/// <summary>Finds the completed operations on each job, which it keeps as linked lists of their indexes.</summary>
internal sealed class JobIndex
{
    private readonly OperationList _operations;

    /// <summary>For each key, its jobs and the last operation on each.</summary>
    private readonly Dictionary<int, (ValueTable Jobs, PackedLongs Last)> _keys = [];

    /// <summary>For each operation, the previous one on the same job.</summary>
    private readonly PackedLongs _previous = new();

    /// <summary>The first operation on each job, in order.</summary>
    private readonly PackedLongs _first = new();

    private JobIndex(History history)
    {
        _operations = history.Operations;
        foreach (Operation operation in history.CompletionsOf(
            kind => kind.HasAll(Contents.Register) && Jobs.IsOperation(kind.Function)))
        {
            var job = (Register)operation.Value;
            if (!_keys.TryGetValue(job.Key, out var key))
                _keys.Add(job.Key, key = (new ValueTable(), new PackedLongs()));

            int id = key.Jobs.Add(ValueOf(job));
            if (key.Last[id] >= 0)
                _previous[(int)operation.Index] = key.Last[id];
            else
                _first[Count++] = operation.Index;
            key.Last[id] = operation.Index;
        }
    }

    public int Count { get; }

    /// <summary>In the order of their first operations.</summary>
    public IEnumerable<Register> All =>
        Enumerable.Range(0, Count).Select(job => (Register)_operations[(int)_first[job]].Value);

    public static JobIndex Of(History history) => history.Derive(_ => new JobIndex(history));

    /// <summary>In order.</summary>
    public List<Operation> OperationsOn(Register job)
    {
        List<Operation> found = [];
        if (_keys.TryGetValue(job.Key, out var key) && key.Jobs.IdOf(ValueOf(job)) is >= 0 and var id)
        {
            for (long index = key.Last[id]; index >= 0; index = _previous[(int)index])
                found.Add(_operations[(int)index]);
        }

        found.Reverse();
        return found;
    }

    private static long ValueOf(Register job) => job.Value ?? long.MinValue;
}
