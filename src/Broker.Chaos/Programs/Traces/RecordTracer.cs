using Broker.Chaos.Faults;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Programs.Traces;

/// <summary>A lost, unprocessed, duplicated or unsaved record. Times are on the history's clock.</summary>
internal sealed record Suspect(
    long Id, string Anomaly, long SentAt, int Copies, long? FirstSeenAt = null, long? SecondSeenAt = null)
{
    /// <summary>The program's own id for the record, which is shown instead of the number.</summary>
    public string? Name { get; init; }

    /// <summary>Whether a command lists the results, so that a result is seen some time after it is stored.</summary>
    public bool IsPolled { get; init; }

    /// <summary>Whether the program is the record's source, as an outbox is.</summary>
    public bool IsProduced { get; init; }

    /// <summary>Whether the program published it without saving its row.</summary>
    public bool IsUnsaved { get; init; }

    /// <summary>Whether later records came out instead.</summary>
    public bool IsOvertaken => Anomaly == "record-lost";

    public bool IsDeadLettered => Anomaly == "record-dead-lettered";
}

/// <summary>Chooses a typical one of the mishandled records, and describes its history.</summary>
internal static class RecordTracer
{
    /// <summary>A later exit is no evidence that the program was still processing a record, unless blocked.</summary>
    public const long ExitWindow = 3_000_000_000;

    private const int MaxFaults = 3;

    /// <returns>Null if there is no suspect.</returns>
    public static RecordTrace? Of(IEnumerable<Suspect> suspects, RecordTrail trail, IReadOnlyList<FaultWindow> faults)
    {
        if (suspects.GroupBy(RankOf).MinBy(kind => kind.Key) is not { } worst)
            return null;

        FaultWindow[] outages =
            [.. faults.Where(each => FaultCatalogue.Aimed.Any(fault => fault.BlocksWrites && fault.Name == each.Name))];
        bool BlocksWrites(long time) => outages.Any(each => each.From <= time && time <= each.To);

        // A program that drops records for another reason also drops a few just before an exit. So the cause is the
        // most common one, which may be none.
        RecordEvent[] instances = trail.InstanceEvents;
        IGrouping<Cause?, Suspect>? typical = worst.Where(each => trail.Find(each.Id, each.SentAt) is not null)
            .GroupBy(each => Cause.Of(each, EventsOf(each, trail, instances, outages), trail, BlocksWrites))
            .MaxBy(group => (group.Count(), group.Key is not null));
        Suspect record = (typical ?? worst.AsEnumerable()).MinBy(each => each.Id)!;
        RecordEvent[] events = EventsOf(record, trail, instances, outages);
        string outcome = record.IsUnsaved ? "was published, but never saved"
            : record.Copies > 1 ? $"came out {Text.Times(record.Copies)}"
            : record is { IsOvertaken: true, IsProduced: true } ? "was saved, but never published"
            : record.IsOvertaken ? "was lost"
            : record.IsDeadLettered ? "was dead-lettered"
            : "was never processed";
        string id = record.Name ?? $"{record.Id}";
        return new()
        {
            Id = id,
            Anomaly = record.Anomaly,
            Title = $"Record {Text.Printable(id)} {outcome}",
            Steps = [.. StepsOf(record, events, faults).OrderBy(step => step.Time ?? long.MaxValue)],
            Cause = typical?.Key?.Text,
            Fix = typical?.Key?.FixFor(trail.Clients),
            Note = trail.Find(record.Id, record.SentAt) switch
            {
                null => "The run was too long to keep this record's deliveries and commits.",
                (_, true) => "Some retries are not shown.",
                ([], _) when !record.IsProduced => trail.KnowsDeliveries
                    ? "The program never received it."
                    : "No delivery to the program had a known id, so deliveries and commits are not shown.",
                _ => null,
            },
            Explained = typical?.Key is null ? 0 : typical.Count(),
            Affected = worst.Count(),
        };
    }

    private static int RankOf(Suspect record) =>
        record.IsOvertaken ? 0 : record.IsUnsaved ? 1 : record.Copies > 1 ? 2 : 3;

    private static RecordEvent[] EventsOf(
        Suspect record, RecordTrail trail, RecordEvent[] instances, FaultWindow[] outages)
    {
        if (trail.Find(record.Id, record.SentAt)?.Events is not { } own)
            return [];
        if (own is [])
        {
            return trail.KnowsDeliveries && !record.IsProduced
                ? [.. instances.Where(each => each.Step == RecordStep.Skipped && each.Time >= record.SentAt).Take(1)]
                : [];
        }

        long last = own[^1].Time;
        long blocked = record.IsPolled ? 0 : outages.LastOrDefault(each => each.From <= last)?.To ?? 0;
        long end = record.Copies == 0 || record.IsUnsaved ? Math.Max(last + ExitWindow, blocked) : last;
        IEnumerable<RecordEvent> exits = instances.Where(exit => exit.Step == RecordStep.Exited && exit.Time <= end
            && own.Any(each => each.Instance == exit.Instance && each.Time <= exit.Time));
        return [.. own.Concat(exits.TakeLast(MaxFaults)).OrderBy(each => each.Time)];
    }

    private static IEnumerable<TraceStep> StepsOf(
        Suspect record, RecordEvent[] events, IReadOnlyList<FaultWindow> faults)
    {
        if (!record.IsProduced)
            yield return new(record.SentAt, "sent", "the test sent it to the program's input");
        else if (record.Copies == 0)
            yield return new(record.SentAt, "saved", "--expected printed it");
        List<FaultWindow> shown = [];
        foreach (RecordEvent each in events)
        {
            // An aimed fault waits for its moment, so it is shown when it strikes.
            FaultWindow? fault = each.Step != RecordStep.Exited ? null : faults.LastOrDefault(window =>
                window.From <= each.Time && each.Time <= window.To && window.Deeds == $"instance {each.Instance}");
            yield return fault is null || shown.Contains(fault) ? StepOf(each) : StepOf(fault, each.Time);
            shown.AddRange(fault is null ? [] : [fault]);
        }

        long[] times = [record.SentAt, record.SecondSeenAt ?? record.SentAt, .. events.Select(each => each.Time)];
        IEnumerable<FaultWindow> active = faults.Where(each => each.From <= times.Max() && each.To >= times.Min());
        foreach (FaultWindow fault in active.Except(shown).TakeLast(MaxFaults))
            yield return StepOf(fault, fault.From);

        string place = record.IsPolled ? "the results" : "the output";
        if (record.Copies == 0)
        {
            yield return new(null, "never written", $"it is not in {place}");
            yield break;
        }

        yield return new(record.FirstSeenAt, "seen", $"the test found it in {place}");
        yield return record.IsUnsaved
            ? new(null, "never saved", "--expected does not print it")
            : new(record.SecondSeenAt, "repeated", $"the test found a second copy in {place}");
    }

    private static TraceStep StepOf(FaultWindow fault, long time) =>
        new(time, TraceStep.Fault, $"{fault.Name}: {fault.Effects.FirstOrDefault() ?? fault.Victims}");

    private static TraceStep StepOf(RecordEvent each)
    {
        string program = each.Instance == 0 ? "the program" : $"instance {each.Instance}";
        string from = string.IsNullOrEmpty(each.Place) ? "" : $" from {each.Place}";
        (string name, string text) = each.Step switch
        {
            RecordStep.Delivered => ("delivered", $"{program} received it{from}"),
            RecordStep.DeliveredSettled => ("delivered", $"sent to {program}{from} with automatic acknowledgement"),
            RecordStep.CommitSent => ("commit sent", $"{program} sent a commit or acknowledgement for it"),
            RecordStep.Committed => ("committed", $"{program} committed it as processed"),
            RecordStep.Acknowledged => ("committed", $"{program} acknowledged it"),
            RecordStep.Released => ("released", $"{program} returned it to the queue"),
            RecordStep.Discarded => ("rejected", $"{program} rejected it without requeueing"),
            RecordStep.Skipped => ("skipped", $"{program} started at the end of a partition: {each.Place}"),
            RecordStep.WriteSent => ("write sent", $"{program} sent its output"),
            RecordStep.WriteUnconfirmed => ("write sent", $"{program} sent its output, and requested no confirmation"),
            RecordStep.WriteFailed => ("write failed", "the write of its output failed"),
            RecordStep.WriteStored => ("written", "the broker stored its output"),
            RecordStep.ResponseLost => ("response lost", $"{program} did not get the confirmation"),
            RecordStep.Aborted => ("aborted", "its transaction was aborted"),
            _ => ("exited", $"{program} exited"),
        };
        return new(each.Time, name, text);
    }
}
