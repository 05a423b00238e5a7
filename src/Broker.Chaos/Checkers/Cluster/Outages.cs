using Broker.Chaos.Histories;

namespace Broker.Chaos.Checkers.Cluster;

/// <summary>
/// How long nothing was acknowledged, key by key. Only times count in which an operation was under way or had not
/// been done: a key to which nobody sends is no outage.
/// </summary>
internal static class Outages
{
    /// <summary>
    /// All registers count as this key: they share the metadata log, and a writer abandons its register after a failed
    /// write, so only a write to another register can end the outage.
    /// </summary>
    private const int AllRegisters = 0;

    /// <summary>All of them, however short.</summary>
    /// <param name="maxIdle">An outage ends at its last failure if no write is attempted for this long.</param>
    public static IEnumerable<Outage> Of(History history, TimeSpan? maxIdle = null)
    {
        Dictionary<int, Trying> keys = [];
        foreach (Operation operation in history.Operations.OfKind(IsWrite))
        {
            foreach (int key in KeysWrittenBy(operation))
            {
                if (!keys.TryGetValue(key, out Trying? trying))
                {
                    keys.Add(key, trying = new Trying(maxIdle));
                }

                if (trying.Take(operation, key) is { } outage)
                {
                    yield return outage;
                }
            }
        }

        foreach ((int key, Trying trying) in keys)
        {
            if (trying.Since is { } since)
            {
                // A writer's attempts to create its next register are not in the history.
                long end = since.Function == Functions.Write
                    ? history.Operations.Last(operation => operation.Process != Operation.Nemesis).Time
                    : trying.LastHeard;
                yield return new Outage(key, trying.From, end, since, EndedBy: null);
            }
        }
    }

    /// <summary>Their parts after <see cref="Functions.ClientsReady"/>, if the history has it.</summary>
    public static IEnumerable<Outage> AfterStartup(History history)
    {
        long ready = history.With(name => name == Functions.ClientsReady).Select(each => each.Time).FirstOrDefault();
        return from outage in Of(history)
               where outage.To > ready
               select outage.From < ready ? outage with { From = ready } : outage;
    }

    /// <summary>For each period, the length of the longest outage that overlaps it. Takes nanoseconds.</summary>
    /// <param name="measure">Returns the part of an outage that counts; by default all of it.</param>
    public static TimeSpan[] LongestIn(
        History history, IReadOnlyList<(long From, long To)> periods, Func<Outage, TimeSpan>? measure = null)
    {
        // The bounds cut time into cells: odd ones are the bounds themselves, even ones the gaps around them.
        long[] bounds = [.. periods.SelectMany(period => new[] { period.From, period.To }).Distinct().Order()];
        int CellOf(long time) => Array.BinarySearch(bounds, time) is var at && at >= 0 ? (2 * at) + 1 : 2 * ~at;

        var longest = new TimeSpan[(2 * bounds.Length) + 1];
        foreach (Outage outage in periods.Count == 0 ? [] : Of(history))
        {
            TimeSpan length = measure?.Invoke(outage) ?? outage.Length;

            // An outage does not include its ends.
            for (int cell = (CellOf(outage.From) + 1) & ~1, last = CellOf(outage.To) & ~1; cell <= last; cell++)
            {
                longest[cell] = length > longest[cell] ? length : longest[cell];
            }
        }

        return
        [
            .. periods.Select(period =>
                longest.Take(CellOf(period.From)..(CellOf(period.To) + 1)).DefaultIfEmpty().Max()),
        ];
    }

    public static bool IsWrite(OperationKind kind) => kind.Function == Functions.Write || kind.HasAll(Contents.Sends);

    /// <summary>The partitions that an operation sends to, or the key of all registers.</summary>
    public static List<int> KeysWrittenBy(Operation operation) =>
        operation.Function == Functions.Write ? [AllRegisters] : operation.Sends().ConvertAll(send => send.Key);

    /// <summary>The partitions that an operation tries to delete, after which no client writes to them.</summary>
    public static IEnumerable<int> KeysDeletedBy(Operation operation) =>
        operation is { Function: Functions.Delete, Value: Keys keys } ? keys.All : [];

    /// <summary>What is known of one key at the moment.</summary>
    private sealed class Trying(TimeSpan? maxIdle)
    {
        /// <summary>By process, what is under way.</summary>
        private readonly Dictionary<int, Operation> _underWay = [];

        /// <summary>The first invocation of all that nothing was acknowledged after; null where nobody tries.</summary>
        public Operation? Since { get; private set; }

        public long From { get; private set; }

        public long LastHeard { get; private set; }

        public Outage? Take(Operation operation, int key)
        {
            long previous = LastHeard;
            LastHeard = operation.Time;
            if (operation.Type == OperationType.Invoke)
            {
                bool wasIdle = _underWay.Count == 0 && operation.Time - previous > maxIdle?.TotalNanoseconds;
                Outage? abandoned = wasIdle && Since is { } first ? new(key, From, previous, first, null) : null;
                _underWay[operation.Process] = operation;
                if (Since is null || wasIdle)
                {
                    (Since, From) = (operation, operation.Time);
                }

                return abandoned;
            }

            _underWay.Remove(operation.Process);
            if (operation.Type != OperationType.Ok || Since is not { } since)
            {
                return null;
            }

            Outage ended = new(key, From, operation.Time, since, operation);
            Since = _underWay.Count == 0 ? null : _underWay.Values.MinBy(each => each.Index);
            From = operation.Time;
            return ended;
        }
    }
}
