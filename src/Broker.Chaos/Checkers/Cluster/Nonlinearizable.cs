using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>
/// No order of a register's reads and writes explains what was read. Each register is judged for itself, and up to
/// the first operation that cannot be explained.
/// </summary>
internal sealed class Nonlinearizable : IChecker
{
    private const int Shown = 6;

    public string Name => "nonlinearizable";

    public IEnumerable<Anomaly> Check(History history)
    {
        var registers = history.Operations
            .Where(operation => operation.Value is Register && !Jobs.IsOperation(operation.Function))
            .GroupBy(operation => ((Register)operation.Value).Key);
        return registers.Select(register => Check(register.Key, [.. register], history)).OfType<Anomaly>();
    }

    private Anomaly? Check(int key, List<Operation> operations, History history)
    {
        var read = operations
            .Where(operation => operation is { Function: Functions.Read, Type: OperationType.Ok })
            .Select(ValueOf)
            .ToHashSet();
        RegisterSearch search = new();
        for (int at = 0; at < operations.Count; at++)
        {
            Operation operation = operations[at];
            if (operation.Type == OperationType.Invoke)
            {
                if (!Begin(search, operation, history.Pairs.PartnerOf(operation), read))
                {
                    return Undecided(key, operation, "too many writes have no known outcome");
                }
            }
            else if (operation.Type == OperationType.Ok)
            {
                switch (search.End(history.Pairs.PartnerOf(operation)!))
                {
                    case null:
                        return Undecided(key, operation, "too many orders are possible");
                    case false:
                        return new Anomaly(
                            Name, Describe(key, operation), [.. operations.Take(at + 1).TakeLast(Shown)]);
                }
            }
        }

        return null;
    }

    private static bool Begin(RegisterSearch search, Operation invocation, Operation? completion, HashSet<long?> read)
    {
        if (completion?.Type == OperationType.Ok)
        {
            return search.Begin(invocation, ValueOf(completion));
        }

        // What may never have been written, and was never read, explains nothing.
        bool matters = invocation.Function == Functions.Write && completion?.Type != OperationType.Fail &&
                       read.Contains(ValueOf(invocation));
        return !matters || search.Begin(invocation, ValueOf(invocation));
    }

    private Anomaly Undecided(int key, Operation operation, string why) => new(
        Name, $"register {key}: undecided from operation {operation.Index} on, because {why}", [operation]);

    private static string Describe(int key, Operation operation) =>
        $"register {key}: process {operation.Process} {(operation.Function == Functions.Read ? "read" : "wrote")} " +
        $"{ValueOf(operation)?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "nothing"}, " +
        "which no order of the reads and writes explains";

    private static long? ValueOf(Operation operation) => ((Register)operation.Value).Value;
}
