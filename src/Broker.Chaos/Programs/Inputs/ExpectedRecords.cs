using Broker.Chaos.Programs.Traces;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>
/// The records that a program creates itself, such as the rows of an outbox. The user's command lists their ids, which
/// can be any text. A record may come out before the command lists it. Thread-safe.
/// </summary>
internal sealed class ExpectedRecords : IRecordSource, IDisposable
{
    private readonly Lock _gate = new();
    private readonly RecordLedger _ledger;
    private readonly Dictionary<string, long> _listed = [];

    /// <summary>When each copy came out, for the ids that the command has not listed.</summary>
    private readonly Dictionary<string, List<long>> _unlisted = [];

    private long _listedAt;
    private Phase _phase;

    public ExpectedRecords(RecordLedger ledger, Func<long> clock, UserCommand command)
    {
        _ledger = ledger;
        Query = new(command, clock, List);
    }

    private enum Phase
    {
        /// <summary>Before the program starts or after it has stopped. New ids need no result.</summary>
        Stopped,
        WarmUp,
        Running,
    }

    public IdQuery Query { get; }

    /// <summary>The ids of the command's last output.</summary>
    public IReadOnlySet<string> Latest { get; private set; } = new HashSet<string>();

    /// <summary>An example from each side, for a run in which they do not match.</summary>
    public string Examples
    {
        get
        {
            lock (_gate)
            {
                return $"--expected printed {Quote(_listed.Keys)}, and the output has {Quote(_unlisted.Keys)}; "
                    + "--id must select the same text";
            }

            static string Quote(IEnumerable<string> ids) =>
                ids.LastOrDefault() is { } id ? RecordIds.Quote(id) : "no id";
        }
    }

    /// <summary>
    /// Before the program has input: lists the rows of earlier runs, which may be published. The command may fail
    /// now, for example because the program has not created its table yet.
    /// </summary>
    public Task ListEarlierAsync(CancellationToken token) => Query.TryAsync(token);

    public Task RunAsync(CancellationToken until)
    {
        _phase = Phase.Running;
        return Query.PollAsync(until);
    }

    public Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token)
    {
        _phase = isWarmUp ? Phase.WarmUp : Phase.Running;
        return isWarmUp ? Query.TryAsync(token) : Query.RequireAsync(token);
    }

    /// <summary>After <see cref="FinishAsync"/>: the records that came out, but were never listed.</summary>
    public Suspect[] FindUnsaved()
    {
        lock (_gate)
            return [.. _unlisted.Where(each => each.Value[0] < _listedAt).Select(ToSuspect)];

        static Suspect ToSuspect(KeyValuePair<string, List<long>> record) =>
            new(RecordIds.HashOf(record.Key), "record-unexpected", record.Value[0], 1, record.Value[0])
            {
                Name = record.Key,
                IsProduced = true,
                IsUnsaved = true,
            };
    }

    public void Receive(string id, long now)
    {
        lock (_gate)
        {
            if (_listed.TryGetValue(id, out long number))
                _ledger.Receive(number, RecordLedger.Unordered, now, () => id);
            else if (!_unlisted.TryAdd(id, [now]))
                _unlisted[id].Add(now);
        }
    }

    /// <summary>
    /// After the program has stopped: reports the records that it published but has not stored. It has had no time to
    /// publish the ids that are new now.
    /// </summary>
    public async Task FinishAsync(CancellationToken token)
    {
        _phase = Phase.Stopped;
        await Query.TryAsync(token);
        lock (_gate)
        {
            foreach ((string id, List<long> times) in _unlisted.Where(each => each.Value[0] < _listedAt))
                Report(id, times[0], "never printed it");
            foreach (FedRecord record in _ledger.Records.Where(each => each.Copies > 0 && !Latest.Contains(each.Name!)))
                Report(record.Name!, record.FirstSeenAt, "no longer prints it");
        }

        void Report(string id, long time, string absence) =>
            _ledger.Receive(null, 0, time, () => $"{RecordIds.Quote(id)} was published, but --expected {absence}");
    }

    public void Dispose() => Query.Dispose();

    private string? List(string[] ids, long started)
    {
        lock (_gate)
        {
            (_listedAt, Latest) = (started, ids.ToHashSet());
            foreach (string id in ids.Where(id => !_listed.ContainsKey(id)))
            {
                _unlisted.Remove(id, out List<long>? times);
                long savedAt = Math.Min(started, times?[0] ?? started);
                _listed[id] = _ledger.Send(0, savedAt, _phase != Phase.Running, id, _phase == Phase.Stopped);
                _ledger.Acknowledge(_listed[id]);
                times?.ForEach(time => Receive(id, time));
            }
        }

        return null;
    }
}
