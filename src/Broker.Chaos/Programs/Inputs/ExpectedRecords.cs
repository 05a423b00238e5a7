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
    private bool _isRequired;

    public ExpectedRecords(RecordLedger ledger, Func<long> clock, UserCommand command)
    {
        _ledger = ledger;
        Query = new(command, clock, List);
    }

    public IdQuery Query { get; }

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

    public Task RunAsync(CancellationToken until)
    {
        _isRequired = true;
        return Query.PollAsync(until);
    }

    public Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token)
    {
        _isRequired = !isWarmUp;
        return isWarmUp ? Query.TryAsync(token) : Query.RequireAsync(token);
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
    /// After the program has stopped: reports the records that it published but never stored. It has had no time to
    /// publish the ids that are new now.
    /// </summary>
    public async Task FinishAsync(CancellationToken token)
    {
        await SendToAllAsync(isWarmUp: true, 1, token);
        lock (_gate)
        {
            foreach ((string id, List<long> times) in _unlisted.Where(each => each.Value[0] < _listedAt))
            {
                _ledger.Receive(
                    null, 0, times[0], () => $"{RecordIds.Quote(id)} was published, but --expected never printed it");
            }
        }
    }

    public void Dispose() => Query.Dispose();

    private string? List(string[] ids, long started)
    {
        lock (_gate)
        {
            _listedAt = started;
            foreach (string id in ids.Where(id => !_listed.ContainsKey(id)))
            {
                _unlisted.Remove(id, out List<long>? times);
                _listed[id] = _ledger.Send(0, Math.Min(started, times?[0] ?? started), !_isRequired, id);
                _ledger.Acknowledge(_listed[id]);
                times?.ForEach(time => Receive(id, time));
            }
        }

        return null;
    }
}
