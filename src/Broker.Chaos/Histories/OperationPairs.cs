using System.Collections.Immutable;

namespace Broker.Chaos.Histories;

/// <summary>
/// Invocations and completions side by side. A process does one thing at a time, so what it completes is what it
/// invoked last.
/// </summary>
internal sealed class OperationPairs
{
    private const int None = -1;

    private readonly ImmutableArray<Operation> _operations;
    private readonly int[] _partners;

    /// <exception cref="InvalidDataException">The operations are no history: nothing can be proved by them.</exception>
    public OperationPairs(ImmutableArray<Operation> operations)
    {
        _operations = operations;
        _partners = new int[operations.Length];
        Array.Fill(_partners, None);
        Dictionary<int, int> open = [];
        for (int at = 0; at < operations.Length; at++)
        {
            Operation operation = operations[at];
            if (operation.Index != at)
            {
                throw new InvalidDataException(
                    $"operation {at} has the index {operation.Index}: something is missing or out of order");
            }

            if (operation.Process != Operation.Nemesis)
            {
                Pair(operation, at, open);
            }
        }
    }

    /// <summary>The other half; null for the nemesis, and where the run ended before the operation did.</summary>
    public Operation? PartnerOf(Operation operation) =>
        _partners[operation.Index] is var partner and not None ? _operations[partner] : null;

    private void Pair(Operation operation, int at, Dictionary<int, int> open)
    {
        if (operation.Type == OperationType.Invoke)
        {
            if (!open.TryAdd(operation.Process, at))
            {
                throw new InvalidDataException(
                    $"operation {at}: process {operation.Process} has not yet completed operation "
                    + $"{open[operation.Process]}");
            }
        }
        else if (open.Remove(operation.Process, out int invocation))
        {
            (_partners[invocation], _partners[at]) = (at, invocation);
        }
        else
        {
            throw new InvalidDataException(
                $"operation {at}: process {operation.Process} completes an operation that it never invoked");
        }
    }
}
