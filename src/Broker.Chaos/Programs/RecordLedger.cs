namespace Broker.Chaos.Programs;

/// <summary>Matches a program's output records with its input records. Thread-safe.</summary>
internal sealed class RecordLedger(int partitions)
{
    /// <summary>The output partition of results whose order is not checked.</summary>
    public const int Unordered = -1;

    private const int MaxExamples = 3;
    private const int UsualBacklog = 200;
    private const int MaxCountedCopies = 3;
    private const long Second = 1_000_000_000;

    /// <summary>A program that is silent for longer may be waiting for a larger batch.</summary>
    private const long MaxSilence = 12 * Second;

    private readonly Lock _gate = new();
    private readonly List<FedRecord> _records = [];
    private readonly List<(FedRecord Record, int Output)> _firstCopies = [];
    private readonly long[] _latest = new long[partitions];
    private readonly FedRecord?[] _lastSent = new FedRecord?[partitions];
    private readonly List<string> _examples = [];
    private int _warmUpRecords;
    private long? _lastOutputAt;

    /// <summary>The most new records that came out within a second: the program's speed, or its batch size.</summary>
    private int _peak;

    /// <summary>Whether a record of each input partition has come out.</summary>
    public bool IsWarm => HasPassed(0);

    /// <inheritdoc cref="Scenarios.Objectives.AllowsLateStart"/>
    public bool AllowsLateStart { get; init; }

    public bool IsBlocked { get; private set; }

    /// <summary>Whether a redriven job is still without a result, and none has been dead-lettered again.</summary>
    public bool AwaitsRedriven
    {
        get
        {
            lock (_gate)
            {
                return _records.Exists(each => each is { IsRedriven: true, Copies: 0 })
                    && !_records.Exists(each => each is { IsRedriven: true, IsRefused: true });
            }
        }
    }

    public int Partitions => partitions;

    public long LastAcknowledged { get; private set; }

    public int Fed => _records.Count;

    /// <summary>The number of different ids that have come out.</summary>
    public int Delivered { get; private set; }

    public int Missing { get; private set; }

    public int Duplicated { get; private set; }

    /// <summary>The number of output records without an id that was fed.</summary>
    public int Unexpected { get; private set; }

    public IReadOnlyList<string> UnexpectedExamples
    {
        get
        {
            lock (_gate)
                return [.. _examples];
        }
    }

    /// <summary>All records, by id. Call it after feeding and reading have ended.</summary>
    public IReadOnlyList<FedRecord> Records => _records;

    /// <summary>Whether each input partition has had a record above this id come out.</summary>
    public bool HasPassed(long id)
    {
        lock (_gate)
            return Array.TrueForAll(_latest, latest => latest > id);
    }

    /// <summary>
    /// The records whose first copy follows a later record of their input partition in one output partition. If an
    /// input partition feeds several, a duplicated record overtakes nothing: a replay may choose other partitions.
    /// </summary>
    public List<FedRecord> FindReordered()
    {
        Dictionary<(int Input, int Output), long> highest = [];
        List<FedRecord> late = [];
        lock (_gate)
        {
            Dictionary<int, int> outputs = _firstCopies.Select(each => (each.Record.Partition, each.Output)).Distinct()
                .CountBy(route => route.Partition).ToDictionary();
            foreach ((FedRecord record, int output) in _firstCopies.Where(each => each.Output != Unordered))
            {
                if (record.Id < highest.GetValueOrDefault((record.Partition, output)))
                    late.Add(record);
                else if (record.Copies == 1 || outputs[record.Partition] == 1)
                    highest[(record.Partition, output)] = record.Id;
            }

            // A record whose write timed out may be anywhere in the input.
            return late.FindAll(record => record.IsAcknowledged);
        }
    }

    /// <summary>Grows when a record up to this id comes out, also in a replay, but not for ever.</summary>
    public int ProgressUpTo(int id)
    {
        lock (_gate)
            return _records.Take(id).Sum(record => Math.Min(record.Copies, MaxCountedCopies));
    }

    /// <summary>The number of missing records that a later one of their partition had overtaken by this time.</summary>
    public int CountOvertaken(long time)
    {
        bool[] hasLater = new bool[partitions];
        int count = 0;
        lock (_gate)
        {
            for (int index = _records.Count - 1; index >= 0; index--)
            {
                FedRecord record = _records[index];
                hasLater[record.Partition] |= record.Copies > 0 && record.FirstSeenAt <= time;
                count += record.IsMissing && hasLater[record.Partition] ? 1 : 0;
            }
        }

        return count;
    }

    /// <summary>
    /// Whether the program is working off a backlog of the partition, which then gets at most one record per second.
    /// Each fault waits for the backlog, so it is limited to what the program can process in two seconds.
    /// </summary>
    public bool IsThrottled(int partition, long now)
    {
        lock (_gate)
        {
            if (_lastSent[partition] is not { } last || _lastOutputAt is not { } output)
                return false;
            if (now - output >= MaxSilence && !IsBlocked)
                return false;

            // The warm-up ended with the program's first batch, which bounds the batch size.
            int backlog = Math.Min(2 * Math.Max(_peak, partitions), Math.Max(UsualBacklog, 2 * _warmUpRecords));

            // The backlog may have been lost, so the feed continues, at a quarter of the program's speed at most.
            long interval = Math.Clamp(4 * partitions * Second / _peak, Second, MaxSilence);
            return last.Id - _latest[partition] > backlog && now - last.SentAt < interval;
        }
    }

    /// <summary>While a fault blocks the program, its silence does not mean that it needs more records.</summary>
    public void SetBlocked(bool isBlocked, long now)
    {
        lock (_gate)
            (IsBlocked, _lastOutputAt) = (isBlocked, _lastOutputAt is null ? null : now);
    }

    /// <summary>Returns the next id. Ids start at 1, because many serializers omit a zero.</summary>
    public long Send(int partition, long now, bool isWarmUp, string? name = null, bool isOptional = false)
    {
        lock (_gate)
        {
            _records.Add(_lastSent[partition] = new(_records.Count + 1, partition, now, isWarmUp)
            {
                Name = name,
                IsOptional = isOptional || (isWarmUp && AllowsLateStart),
            });
            _warmUpRecords += isWarmUp ? 1 : 0;
            return _records.Count;
        }
    }

    /// <summary>The record is stored, so the program must process it.</summary>
    public void Acknowledge(long id)
    {
        lock (_gate)
        {
            FedRecord record = _records[(int)id - 1];
            (record.IsAcknowledged, LastAcknowledged) = (true, Math.Max(LastAcknowledged, id));
            Missing += record.IsMissing ? 1 : 0;
        }
    }

    /// <summary>The job is in its queue's dead-letter topic, so it is not lost.</summary>
    public void DeadLetter(long? id, long now, bool isRejected = false)
    {
        lock (_gate)
        {
            if (id is null or < 1 || id > _records.Count)
                return;
            FedRecord record = _records[(int)id - 1];
            Missing -= record.IsMissing ? 1 : 0;
            record.DeadLetteredAt ??= now;
            record.IsRefused |= isRejected || record.IsRedriven;
        }
    }

    /// <summary>Marks the jobs that ran out of deliveries and have no result. Returns their number.</summary>
    public int Redrive()
    {
        lock (_gate)
        {
            List<FedRecord> jobs =
                _records.FindAll(each => each is { IsDeadLettered: true, IsRefused: false, Copies: 0 });
            jobs.ForEach(job => job.IsRedriven = true);
            return jobs.Count;
        }
    }

    /// <summary>A failover has lost the record or a result of it, which is not the program's fault.</summary>
    public void LoseWithSite(long? id, bool isResult)
    {
        lock (_gate)
        {
            if (id is null or < 1 || id > _records.Count)
                return;
            FedRecord record = _records[(int)id - 1];
            Missing -= record.IsMissing ? 1 : 0;
            record.IsLostWithSite = true;
            record.LostCopies += isResult ? 1 : 0;
        }
    }

    /// <summary>Replaces all results by these, which have each id once per copy. Results can also disappear.</summary>
    public void Recount(IEnumerable<long> ids, long now)
    {
        lock (_gate)
        {
            int[] copies = new int[_records.Count];
            Unexpected = 0;
            _examples.Clear();
            foreach (long id in ids)
            {
                if (id < 1 || id > copies.Length || ++copies[id - 1] > _records[(int)id - 1].Copies)
                    Receive(id, Unordered, now, () => $"--results printed the id {id}");
            }

            foreach (FedRecord record in _records.Where(each => copies[each.Id - 1] < each.Copies))
            {
                int left = copies[record.Id - 1];
                Duplicated -= record.Copies > 1 && left <= 1 ? 1 : 0;
                Delivered -= left == 0 ? 1 : 0;
                record.Copies = left;
                Missing += record.IsMissing ? 1 : 0;
            }
        }
    }

    /// <summary>Counts an output record. Calls for one output partition must be in offset order.</summary>
    public void Receive(long? id, int partition, long now, Func<string> describe)
    {
        lock (_gate)
        {
            if (id is not { } number || number < 1 || number > _records.Count)
            {
                if (++Unexpected <= MaxExamples)
                    _examples.Add(describe());
                return;
            }

            FedRecord record = _records[(int)number - 1];
            _lastOutputAt = now;
            Missing -= record.IsMissing ? 1 : 0;
            if (++record.Copies == 2)
                (record.SecondSeenAt, Duplicated) = (now, Duplicated + 1);
            if (record.Copies > 1)
                return;

            record.FirstSeenAt = now;
            _firstCopies.Add((record, partition));
            _peak += now - _firstCopies[^(_peak + 1)].Record.FirstSeenAt < Second ? 1 : 0;
            _latest[record.Partition] = Math.Max(_latest[record.Partition], number);
            Delivered++;
        }
    }
}
