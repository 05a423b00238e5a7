using Broker.Chaos.Faults.Sites;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Programs;

/// <summary>Finds the records that a program mishandled, and the fault during which it did.</summary>
internal sealed class RecordAudit
{
    private const string Lost = "record-lost";
    private const string Unprocessed = "record-unprocessed";
    private const string Duplicated = "record-duplicated";
    private const string Reordered = "record-reordered";
    private const string Delayed = "record-delayed";
    private const string DeadLettered = "record-dead-lettered";
    private const string Redriven = "record-redriven";
    private const string Undecided = "record-not-redriven";
    private const string LostWithSite = "record-lost-with-site";
    private const int MaxDetails = 12;
    private const int MaxRanges = 8;

    private readonly RecordLedger _ledger;
    private readonly IReadOnlyList<FaultWindow> _faults;
    private readonly Objectives _limits;
    private readonly long? _cutoff;

    /// <summary>A job that failed again ends the redrive, so the other dead letters count with it.</summary>
    private readonly bool _hasRefused;

    private readonly List<(string Kind, FedRecord Record, string When)> _found = [];

    /// <param name="cutoff">See <see cref="ProgramWaits.LossCutoff"/>.</param>
    public RecordAudit(RecordLedger ledger, IReadOnlyList<FaultWindow> faults, Objectives limits, long? cutoff = null)
    {
        (_ledger, _faults, _limits, _cutoff) = (ledger, faults, limits, cutoff);
        _hasRefused = ledger.Records.Any(each => each.IsRefused);
        foreach (IGrouping<int, FedRecord> partition in ledger.Records.GroupBy(record => record.Partition))
            FindMissing(partition);

        // Faults can exhaust a job's deliveries, but a correct program processes jobs again once they are healed.
        long healed = faults.Select(fault => fault.To).DefaultIfEmpty().Max();
        FedRecord[] last = [.. ledger.Records.Where(each => each is { IsWarmUp: false } && each.SentAt > healed)];
        if (cutoff is null && Array.TrueForAll(last, each => each.Copies == 0 || each.IsDeadLettered))
        {
            foreach (FedRecord record in last.Where(each => each.IsDeadLettered))
                _found.Add((Unprocessed, record, When(record.SentAt, record.SentAt)));
        }

        foreach (FedRecord record in ledger.FindReordered())
            _found.Add((Reordered, record, When(record.SentAt, record.FirstSeenAt)));
        foreach (FedRecord record in ledger.Records)
        {
            if (record is { IsLostWithSite: true, IsAcknowledged: true } && record.Copies <= record.LostCopies)
                _found.Add((LostWithSite, record, LossAfter(record.SentAt)));
            if (record.Copies - record.LostCopies > 1)
                _found.Add((Duplicated, record, When(record.FirstSeenAt, record.SecondSeenAt)));
            if (record.DeadLetteredAt is { } time)
                _found.Add((KindOfDeadLetter(record, time), record, When(record.SentAt, time)));
            if (DelayOf(record) > limits.MaxDelay)
                _found.Add((Delayed, record, When(record.SentAt, record.FirstSeenAt)));
        }
    }

    /// <summary>Whether both the input and the results have a known order.</summary>
    public bool IsOrdered { get; init; } = true;

    public IEnumerable<RunCheck> Checks =>
    [
        Check(Lost, "An input record never came out, although later ones did", _limits.MaxLost),
        Check(Duplicated, "An input record came out more than once", _limits.MaxDuplicated),
        Check(Reordered, "A record came out after a later one of its input partition", _limits.MaxReordered) with
        {
            NoEvidence = IsOrdered ? null : "order is checked only from an input topic to --output",
        },
        Check(Unprocessed, "The program stopped before the end of its input", 0) with
        {
            NoEvidence = _cutoff is null ? null : "the run ended while the program was working",
        },
        Check(Delayed, "A record took longer than the limit to come out", 0) with
        {
            NoEvidence = _limits.MaxDelay is null ? "the scenario has no max-delay" : null,
        },
        new("record-unexpected", "An output record has no id that was fed", _ledger.Unexpected,
            _ledger.UnexpectedExamples),
        Check(DeadLettered, "The program rejected a job, or failed on it until it was dead-lettered", MaxDeadLetters),
        .. _found.Exists(each => each.Kind == Redriven) ? [RedrivenCheck] : (RunCheck[])[],
        .. _found.Exists(each => each.Kind == Undecided) ? [UndecidedCheck] : (RunCheck[])[],
        .. _faults.Any(fault => fault.Name == SiteLoss.FaultName) ? [SiteLossCheck] : (RunCheck[])[],
    ];

    /// <summary>The findings that hold although a command failed. A check without any has not passed.</summary>
    public IEnumerable<RunCheck> Proven =>
        Checks.Where(check => check is { Count: > 0, Name: Lost or Duplicated or Reordered });

    /// <summary>The missing and repeated records that fail the run.</summary>
    public IEnumerable<Suspect> Suspects =>
        from check in Checks
        where check is { Allowed: null, Name: Lost or Unprocessed or Duplicated or DeadLettered }
        join each in _found on check.Name equals each.Kind
        let record = each.Record
        where each.Kind != DeadLettered || record.Copies == 0
        select new Suspect(
            record.Name is null ? record.Id : RecordIds.HashOf(record.Name),
            each.Kind,
            record.SentAt,
            record.Copies,
            record.Copies > 0 ? record.FirstSeenAt : null,
            record.Copies > 1 ? record.SecondSeenAt : null)
        {
            Name = record.Name,
            IsProduced = record.Name is not null,
        };

    /// <summary>For each fault, the longest delay of a record that was in flight during it.</summary>
    public IReadOnlyList<TimeSpan> Delays =>
    [
        .. _faults.Select(fault => _ledger.Records
            .Where(record => record.SentAt < fault.To && record.FirstSeenAt > fault.From)
            .Select(DelayOf).DefaultIfEmpty().Max()),
    ];

    private int MaxDeadLetters =>
        _limits is { AllowsDeadLetters: true } or { MaxLost: Objectives.Any } ? Objectives.Any : 0;

    private RunCheck RedrivenCheck =>
        Check(Redriven, "A fault used up the deliveries of a job", Objectives.Any) with
        {
            Allowed = "each has a result, at the latest after the run redrove it",
        };

    private RunCheck UndecidedCheck =>
        Check(Undecided, "A job was dead-lettered during a fault, and no redrive gave it a result", 0) with
        {
            IsError = true,
        };

    private RunCheck SiteLossCheck =>
        Check(LostWithSite, "A record has no result, because a failover lost it or its result", Objectives.Any) with
        {
            Allowed = "'broker site rescue' has exported what was lost",
        };

    /// <summary>Lists every anomaly, if there is one.</summary>
    public void WriteCsv(string file)
    {
        if (_found.Count == 0)
            return;
        File.WriteAllLines(file, _found.OrderBy(each => each.Record.Id)
            .Select(each => Csv.Row(
                each.Record.Name ?? $"{each.Record.Id}", each.Kind, $"{each.Record.Partition}",
                $"{each.Record.Copies}", each.When))
            .Prepend("id,anomaly,input_partition,copies,when"));
    }

    private static TimeSpan DelayOf(FedRecord record) => record is { Copies: > 0, IsWarmUp: false, IsRedriven: false }
        ? TimeSpan.FromTicks((record.FirstSeenAt - record.SentAt) / TimeSpan.NanosecondsPerTick)
        : TimeSpan.Zero;

    private string KindOfDeadLetter(FedRecord job, long time) =>
        job.IsRefused || !_faults.Any(fault => fault.From <= time && fault.To >= job.SentAt) ? DeadLettered
        : job.Copies > 0 ? Redriven
        : MaxDeadLetters > 0 || _hasRefused ? DeadLettered
        : Undecided;

    // A record was lost after the one before it came out, and before the one after it did.
    private void FindMissing(IEnumerable<FedRecord> partition)
    {
        long previous = 0;
        List<FedRecord> gap = [];
        foreach (FedRecord record in partition)
        {
            if (record.IsMissing)
                gap.Add(record);
            if (record.Copies == 0 || record.FirstSeenAt > _cutoff)
                continue;
            foreach (FedRecord lost in gap)
                _found.Add((Lost, lost, When(Math.Max(lost.SentAt, previous), record.FirstSeenAt)));
            gap.Clear();
            previous = record.FirstSeenAt;
        }

        if (_cutoff is not null)
            return;
        long stopped = gap.Count == 0 ? 0 : Math.Max(gap[0].SentAt, previous);
        string when = When(stopped, stopped + 1_000_000_000);
        _found.AddRange(gap.Select(record => (Unprocessed, record, when)));
    }

    private string LossAfter(long sent) =>
        _faults.FirstOrDefault(fault => fault.Name == SiteLoss.FaultName && fault.To >= sent) is { } loss
            ? When(loss.From, loss.From)
            : When(sent, sent);

    private string When(long from, long to)
    {
        (from, to) = (Math.Min(from, to), Math.Max(from, to));
        FaultWindow[] active = [.. _faults.Where(fault => fault.From <= to && fault.To >= from)];
        return active.Length > 0 ? $"during {string.Join(" or ", active.TakeLast(3).Select(Name))}"
            : _faults.LastOrDefault(fault => fault.To < from) is { } last ? $"after {Name(last)}"
            : "before any fault";

        static string Name(FaultWindow fault) => $"{fault.Name} at {Text.Clock(fault.From)}";
    }

    private RunCheck Check(string kind, string meaning, int limit)
    {
        var found = _found.Where(each => each.Kind == kind).OrderBy(each => each.Record.Id).ToList();
        List<string> details =
        [
            .. found.GroupBy(each => each.When, each => each.Record).Take(MaxDetails)
                .Select(ids => $"{Text.Of(ids.Count())} {ids.Key}: {Ranges([.. ids])}"),
        ];
        string? allowed = found.Count > limit ? null : limit == Objectives.Any ? "on request" : $"the limit is {limit}";
        string? remedy = kind switch
        {
            Duplicated => "if this is intended, pass --allow duplicates",
            Reordered => "if this is intended, pass --allow reordering",
            DeadLettered or Undecided => "if this is intended, pass --allow dead-letters",
            Lost when found.Exists(each => each.Record.IsWarmUp) =>
                "if the program may skip the records that are sent while it starts, pass --allow late-start",
            _ => null,
        };
        if (allowed is null && remedy is not null)
            details.Add(remedy);
        return new RunCheck(kind, meaning, found.Count, details) { Allowed = allowed };
    }

    private static string Ranges(FedRecord[] records)
    {
        // Consecutive ids have the same distance from their index.
        string[] ranges = records[0].Name is not null ? [.. records.Select(record => RecordIds.Quote(record.Name!))] :
        [
            .. records.Index().GroupBy(each => each.Item.Id - each.Index, each => each.Item.Id)
                .Select(run => run.Count() == 1 ? $"{run.First()}" : $"{run.First()}-{run.Last()}"),
        ];
        string more = ranges.Length > MaxRanges ? $" and more in {ReportFolder.RecordsName}" : "";
        return $"{(records.Length == 1 ? "id" : "ids")} {string.Join(", ", ranges.Take(MaxRanges))}{more}";
    }
}
