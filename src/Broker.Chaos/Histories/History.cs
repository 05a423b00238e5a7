using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Chaos.Histories.Logs;
using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Histories;

/// <summary>
/// All operations of one run in the order of their indexes, and what follows from them. The operations are stored
/// compactly, and a long history is mostly on disk. To stay within its memory, enumerate them and keep only a few.
/// </summary>
internal sealed class History
{
    private readonly Lazy<OperationPairs> _pairs;
    private readonly Lazy<ImmutableSortedDictionary<int, KeyLog>> _logs;
    private readonly ConcurrentDictionary<Type, object> _derived = [];

    public History(ImmutableArray<Operation> operations)
        : this(OperationBuffer.ToList(operations))
    {
    }

    public History(OperationList operations)
    {
        Operations = operations;
        _pairs = new Lazy<OperationPairs>(() => new OperationPairs(operations));
        _logs = new Lazy<ImmutableSortedDictionary<int, KeyLog>>(() => KeyLogs.Read(operations));
    }

    public OperationList Operations { get; }

    /// <summary>Which invocation belongs to which completion.</summary>
    public OperationPairs Pairs => _pairs.Value;

    /// <summary>What clients were told of each key's log.</summary>
    public ImmutableSortedDictionary<int, KeyLog> Logs => _logs.Value;

    /// <summary>What clients were told: all operations that ended, however they did.</summary>
    public IEnumerable<Operation> Completions => CompletionsOf(_ => true);

    /// <summary>The operations whose function matches, in order.</summary>
    public IEnumerable<Operation> With(Func<string, bool> function) =>
        Operations.OfKind(kind => function(kind.Function));

    /// <summary>The <see cref="Completions"/> whose kind matches. Faster than filtering all of them.</summary>
    public IEnumerable<Operation> CompletionsOf(Func<OperationKind, bool> filter) =>
        Operations.OfKind(kind => kind.IsCompletion && filter(kind));

    /// <summary>Computes what several checkers share only once. Its type identifies it.</summary>
    public T Derive<T>(Func<History, T> compute)
        where T : class => (T)_derived.GetOrAdd(typeof(T), _ => compute(this));
}
