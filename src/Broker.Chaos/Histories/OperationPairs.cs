using Broker.Chaos.Histories.Storage;

namespace Broker.Chaos.Histories;

/// <summary>
/// Invocations and completions side by side. A process does one thing at a time, so what it completes is what it
/// invoked last.
/// </summary>
internal sealed class OperationPairs
{
    private readonly OperationList _operations;
    private readonly PackedLongs _partners = new();

    /// <exception cref="InvalidDataException">The operations are no history: nothing can be proved by them.</exception>
    public OperationPairs(OperationList operations)
    {
        if (operations.Disorder is { } disorder)
        {
            throw new InvalidDataException(disorder);
        }

        _operations = operations;
        Dictionary<int, int> open = [];
        foreach (Operation operation in operations.OfKind(kind => !kind.IsNemesis))
        {
            Pair(operation, (int)operation.Index, open);
        }
    }

    /// <summary>The other half; null for the nemesis, and where the run ended before the operation did.</summary>
    public Operation? PartnerOf(Operation operation) =>
        PartnerOf((int)operation.Index) is >= 0 and var partner ? _operations[partner] : null;

    /// <summary>The index of the other half, or -1.</summary>
    public int PartnerOf(int index) => (int)_partners[index];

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
