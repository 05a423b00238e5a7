using System.Collections.Immutable;
using Broker.Chaos.Histories.Logs;

namespace Broker.Chaos.Histories;

/// <summary>All operations of one run in the order of their indexes, and what follows from them.</summary>
internal sealed class History
{
    private readonly Lazy<OperationPairs> _pairs;
    private readonly Lazy<ImmutableSortedDictionary<int, KeyLog>> _logs;

    public History(ImmutableArray<Operation> operations)
    {
        Operations = operations;
        _pairs = new Lazy<OperationPairs>(() => new OperationPairs(operations));
        _logs = new Lazy<ImmutableSortedDictionary<int, KeyLog>>(() => KeyLogs.Read(operations));
    }

    public ImmutableArray<Operation> Operations { get; }

    /// <summary>Which invocation belongs to which completion.</summary>
    public OperationPairs Pairs => _pairs.Value;

    /// <summary>What clients were told of each key's log.</summary>
    public ImmutableSortedDictionary<int, KeyLog> Logs => _logs.Value;

    /// <summary>The operations whose function matches, in order.</summary>
    public IEnumerable<Operation> With(Func<string, bool> function) =>
        Operations.Where(operation => function(operation.Function));

    /// <summary>What clients were told: all operations that ended, however they did.</summary>
    public IEnumerable<Operation> Completions => Operations.Where(
        operation => operation.Type != OperationType.Invoke && operation.Process != Operation.Nemesis);
}
