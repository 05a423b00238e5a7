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
        HashSet<Register> read = UncertainWritesThatWereRead(history);
        Dictionary<int, Progress> registers = [];
        foreach (Operation operation in history.Operations.OfKind(IsOfRegister))
        {
            int key = ((Register)operation.Value).Key;
            if (!registers.TryGetValue(key, out Progress? register))
            {
                registers.Add(key, register = new Progress());
            }

            register.Anomaly ??= Take(key, operation, register, history, read);
        }

        return registers.Values.Select(register => register.Anomaly).OfType<Anomaly>();
    }

    private static bool IsOfRegister(OperationKind kind) =>
        kind.HasAll(Contents.Register) && !Jobs.IsOperation(kind.Function);

    private static HashSet<Register> UncertainWritesThatWereRead(History history)
    {
        IEnumerable<Operation> With(string function, OperationType type) =>
            history.Operations.OfKind(kind => IsOfRegister(kind) && kind.Function == function && kind.Type == type);

        HashSet<Register> uncertain =
        [
            .. from write in With(Functions.Write, OperationType.Invoke)
               where history.Pairs.PartnerOf(write)?.Type is null or OperationType.Info
               select (Register)write.Value,
        ];
        uncertain.IntersectWith(With(Functions.Read, OperationType.Ok).Select(read => (Register)read.Value));
        return uncertain;
    }

    private Anomaly? Take(int key, Operation operation, Progress register, History history, HashSet<Register> read)
    {
        register.Latest.Enqueue((int)operation.Index);
        if (register.Latest.Count > Shown)
        {
            register.Latest.Dequeue();
        }

        if (operation.Type == OperationType.Invoke)
        {
            return Begin(register.Search, operation, history.Pairs.PartnerOf(operation), read)
                ? null
                : Undecided(key, operation, "too many writes have no known outcome");
        }

        if (operation.Type != OperationType.Ok)
        {
            return null;
        }

        return register.Search.End(history.Pairs.PartnerOf(operation)!) switch
        {
            null => Undecided(key, operation, "too many orders are possible"),
            false => new Anomaly(
                Name, Describe(key, operation), [.. register.Latest.Select(index => history.Operations[index])]),
            true => null,
        };
    }

    private static bool Begin(
        RegisterSearch search, Operation invocation, Operation? completion, HashSet<Register> read)
    {
        if (completion?.Type == OperationType.Ok)
        {
            return search.Begin(invocation, ValueOf(completion));
        }

        // What may never have been written, and was never read, explains nothing.
        bool matters = invocation.Function == Functions.Write && completion?.Type != OperationType.Fail &&
                       read.Contains((Register)invocation.Value);
        return !matters || search.Begin(invocation, ValueOf(invocation));
    }

    private Anomaly Undecided(int key, Operation operation, string why) => new(
        Name, $"register {key}: undecided from operation {operation.Index} on, because {why}", [operation]);

    private static string Describe(int key, Operation operation) =>
        $"register {key}: process {operation.Process} {(operation.Function == Functions.Read ? "read" : "wrote")} " +
        $"{ValueOf(operation)?.ToString(System.Globalization.CultureInfo.InvariantCulture) ?? "nothing"}, " +
        "which no order of the reads and writes explains";

    private static long? ValueOf(Operation operation) => ((Register)operation.Value).Value;

    /// <summary>The check of one register so far.</summary>
    private sealed class Progress
    {
        public RegisterSearch Search { get; } = new();

        /// <summary>The indexes of its last operations.</summary>
        public Queue<int> Latest { get; } = new();

        public Anomaly? Anomaly { get; set; }
    }
}
