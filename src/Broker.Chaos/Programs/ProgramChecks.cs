using Broker.Chaos.Faults;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traffic;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Programs;

/// <summary>Checks how the program exited and whether the faults met it, and lists what they exercised.</summary>
internal sealed class ProgramChecks(ProgramOptions options, ProgramTraffic traffic, IReadOnlyList<FaultWindow> faults)
{
    private const int MaxDetails = 5;

    /// <summary>Whether the program was still running at the end, so that its exit code says nothing.</summary>
    public bool WasStopped { get; init; }

    /// <summary>The records of a program with a pipeline.</summary>
    public RecordLedger? Ledger { get; init; }

    /// <summary>Makes the run inconclusive if the program did no work, or cannot have noticed any fault.</summary>
    public RunCheck Untested
    {
        get
        {
            string[] reason = traffic.Active switch
            {
                null =>
                [
                    "the program sent no request; it must connect to $BROKER_BOOTSTRAP, $BROKER_AMQP_URL or "
                    + "$BROKER_HTTP_URL",
                ],
                var (first, last) when faults.Count > 0 && !faults.Any(each => each.From < last && first < each.To) =>
                [
                    $"the program sent requests only from {Text.Clock(first)} to {Text.Clock(last)}, when no fault "
                    + "was active; let it work for longer, for example by repeating its tests",
                ],
                _ when options.HasAimedFaults && traffic is { Seen: not Moment.None, HasKnownSender: false } =>
                    ["signals do not reach the processes that sent the requests; run the program in the foreground"],
                _ when options.Pipeline is null && traffic.Work is { Received: 0, Written: 0 }
                    && (WasStopped || traffic.Consumes) =>
                    ["the program neither received nor wrote a record; feed it with --input and --results or --output"],
                _ when options is { Pipeline: null, MustExit: false } && WasStopped =>
                [
                    "the program was stopped, so neither its exit code nor its records were checked; let it exit, or "
                    + "feed it with --input and --results or --output",
                ],
                _ when Ledger?.Records.Any(IsUnderFault) == false =>
                    ["the input had no new record during the faults; check --feed or --expected, or raise --rate"],
                _ => [],
            };
            return new("program-untested", "No work of the program was checked under a fault", reason.Length, reason)
            {
                IsError = true,
            };
        }
    }

    /// <summary>The run aborts these transactions, so it reports the stall that they would have caused.</summary>
    public RunCheck Abandoned
    {
        get
        {
            (string Id, TimeSpan Timeout)[] open = traffic.Sessions.Abandoned;
            IEnumerable<string> details = open.Take(MaxDetails).Select(each =>
                $"the open transaction of {each.Id} blocks readers for {Text.Of(each.Timeout)}; "
                + "keep the id across restarts, or lower transaction.timeout.ms");
            return new("transaction-abandoned", "A restart changed the transactional id", open.Length, [.. details])
            {
                Allowed = open.All(each => each.Timeout < options.IdleTimeout) ? "within --idle-timeout" : null,
                NoEvidence = options.IsAccelerated && TimesOf(CrashAt.InTransaction()) > 0
                    ? null
                    : "the run aborted no transaction of the program",
            };
        }
    }

    public static RunCheck Unchecked(string failure) =>
        new("records-unchecked", "A command or the proxy failed, so records were not checked", 1, [failure])
        {
            IsError = true,
        };

    /// <param name="omitted">What the run left out, if anything.</param>
    public static RunCheck TooSlow(string? omitted)
    {
        string[] details = omitted is null ? [] : [$"{omitted}; lower --rate or raise --idle-timeout"];
        return new("program-too-slow", "The program was working, but did not catch up", details.Length, details)
        {
            IsError = true,
        };
    }

    /// <param name="since">When the wait that timed out began, if one did.</param>
    public RunCheck Stalled(long? since)
    {
        string[] details = since is not { } time ? [] :
        [
            $"no new record of some partition came out for {Text.Of(options.IdleTimeout)} after "
            + $"{faults.LastOrDefault(fault => fault.From <= time)?.Name ?? "the start"} at {Text.Clock(time)}; "
            + "if the program is only slow, raise --idle-timeout or lower --rate",
        ];
        return new("program-stalled", "The program did not resume after a fault", details.Length, details);
    }

    public IEnumerable<RunCheck> OfExits(IEnumerable<ProgramExit> exits, Objectives limits)
    {
        bool isService = options.Pipeline is not null;
        ILookup<bool, ProgramExit> gaveUp = exits.Where(exit => isService || exit.Code != 0).ToLookup(exit =>
            isService && FaultCatalogue.Blocking.Contains(FaultAt(exit) ?? ""));
        RunCheck crashes = Check("program-exited", "The program failed or crashed", [.. gaveUp[false]]);
        yield return crashes.Count <= limits.MaxCrashes ? crashes with { Allowed = "on request" }
            : isService ? crashes with { Details = [.. crashes.Details, "if this is intended, pass --allow crashes"] }
            : crashes;
        if (gaveUp.Contains(true))
        {
            RunCheck check = Check("program-gave-up", "The program exited while it could not write", [.. gaveUp[true]]);
            yield return check with { Allowed = "its records decide" };
        }
    }

    /// <param name="requested">The faults of the run.</param>
    public IEnumerable<Exercise> Exercises(IReadOnlyCollection<string> requested)
    {
        if (options.Pipeline is null)
            yield return new("check of the output", 0, "--input with --output or --results, which enable aimed faults");
        foreach (AimedFault fault in FaultCatalogue.Aimed)
        {
            string remedy = !fault.AppliesTo(traffic) ? $"does not apply: the program does not {fault.Requirement}"
                : !requested.Contains(fault.Name) ? $"--faults {fault.Name}"
                : faults.Any(each => each.Name == fault.Name) ? "the program did not reach that moment in time"
                : $"the run did not get to it; --faults {fault.Name}";
            if (options.Pipeline is not null || requested.Contains(fault.Name))
                yield return new(fault.Name, TimesOf(fault), remedy);
        }

        SessionExpiry expiry = new();
        if (options.Pipeline is not null && expiry.AppliesTo(traffic))
        {
            yield return options.Instances == 1
                ? new("zombie instance", 0, "--instances 2")
                : new("zombie instance", TimesOf(expiry), $"--faults {expiry.Name}");
        }
    }

    /// <summary>Whether the run provides the input, and so ensures that it continues.</summary>
    private bool IsFed => options.Pipeline?.Expected is null;

    private bool IsUnderFault(FedRecord record) =>
        record is { IsAcknowledged: true, IsWarmUp: false }
        && (faults.Count == 0 || (record.SentAt < faults[^1].To && (IsFed || record.SentAt > faults[0].From)));

    private int TimesOf(Fault fault) => faults.Count(each => each.Name == fault.Name && !each.Effects.IsEmpty);

    private string? FaultAt(ProgramExit exit) =>
        faults.LastOrDefault(fault => fault.From <= exit.Time && exit.Time <= fault.To)?.Name;

    private RunCheck Check(string name, string meaning, ProgramExit[] exits) => new(name, meaning, exits.Length,
    [
        .. exits.Take(MaxDetails).Select((exit, index) =>
            $"{exit}{(FaultAt(exit) is { } fault ? $" during {fault}" : "")}{(index == 0 ? $"; {exit.Output}" : "")}"),
    ]);
}
