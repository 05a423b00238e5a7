using Broker.Chaos.Harness.Operators.Rules.Steps;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>
/// Runs a sequence with faults and overlapping steps in a new virtual host, and audits all queues after each round. A
/// round is a step and the steps with <see cref="RaceSteps.Overlap"/> that follow it.
/// </summary>
internal sealed class RaceOperator(RuleContext rules, int seed)
{
    public const string Expiry = "expiry";

    /// <summary>A consumer that was lost with its broker can keep its messages for a session timeout.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(300);

    private readonly RaceContext _context = new(rules, seed);
    private readonly RuleViewReader _reader = new(rules) { ParkingQueues = RaceGenerator.Queues };

    /// <summary>The number of steps that have begun.</summary>
    public int Started { get; private set; }

    /// <summary>Returns the violation, or null.</summary>
    public async Task<string?> RunAsync(Step[] steps)
    {
        try
        {
            await rules.DeclareHostAsync();
            rules.View = await rules.RetryAsync(_reader.ReadAsync);
            await RunRoundAsync($"queue {RuleView.Sink}");
            while (Started < steps.Length)
            {
                Step[] round = [steps[Started], .. steps[(Started + 1)..].TakeWhile(s => s.Has(RaceSteps.Overlap))];
                Started += round.Length;
                await RunRoundAsync(round);
            }

            await DrainAsync();
            rules.Tally.Add(Tally.Sequences);
            return null;
        }
        catch (ViolationException violation)
        {
            return violation.Message;
        }
    }

    private Task RunRoundAsync(string steps) => RunRoundAsync(RaceSteps.Parse(steps));

    private async Task RunRoundAsync(Step[] steps)
    {
        Round round = _context.Round = new(rules.View, steps);
        _context.Log($"round: {round}");
        DateTimeOffset began = rules.Now;

        // Faults run one at a time to keep a majority, and changes so that a view shows every state of the rules.
        Task[] lanes =
        [
            RunLaneAsync(steps.Where(each => each.Verb == FaultSteps.Verb), began),
            RunLaneAsync(steps.Where(RaceSteps.IsChange), began),
            .. steps.Where(RaceSteps.IsTraffic).Select(each => RunLaneAsync([each], began)),
        ];
        ViolationException? first = null;
        foreach (Task lane in lanes)
        {
            try
            {
                await lane;
            }
            catch (ViolationException violation)
            {
                // The other lanes must end too, or a fault would outlast its sequence.
                first ??= violation;
            }
        }

        await (first is null ? rules.PauseAsync(Settle) : throw first);
        await rules.UntilAsync(async () =>
        {
            AddView(await rules.RetryAsync(_reader.ReadAsync));
            ViolationException? pending = _context.Ledger.Audit(_context.Round);
            if (_context.Round.IsAudited)
                _context.Round = new(rules.View, steps);
            return pending;
        });
        if (round.Confirms.SelectMany(each => each.Route(round.Views[0]))
            .Any(queue => round.Expired.Contains(queue) && !round.Deleted.Contains(queue)))
        {
            _context.Overlaps.AddEvent(Expiry, began);
        }

        _context.Overlaps.EndRound();
    }

    private async Task RunLaneAsync(IEnumerable<Step> steps, DateTimeOffset roundBegan)
    {
        foreach (Step step in steps)
        {
            if (roundBegan.AddMilliseconds(step.NumberOf("at") ?? 0) - rules.Now is { Ticks: > 0 } delay)
                await rules.PauseAsync(delay);
            DateTimeOffset began = rules.Now;
            bool hasEffect = await RaceSteps.All[step.Verb](_context, step);
            _context.Log($"{(hasEffect ? "done" : "no effect")}: {step}");
            rules.Tally.Add(step.Verb, hasEffect ? 1 : 0);
            if (hasEffect && !RaceSteps.IsTraffic(step))
                _context.Overlaps.AddEvent(step.Has(RemovalSteps.IfEmpty) ? RemovalSteps.IfEmpty : step.Verb, began);
            if (!RaceSteps.IsChange(step))
                continue;

            AddView(await rules.RetryAsync(_reader.ReadRulesAsync));
            if (step.Verb == "queue" && rules.View[step.Name] is null)
                _context.Round.Expired.Add(step.Name);
        }
    }

    private void AddView(RuleView view)
    {
        _context.Round.Add(rules.View = view);
        foreach (string gone in rules.Queues.Keys.Where(name => view[name] is null).ToArray())
            rules.Queues.Remove(gone);
        foreach (QueueView queue in view.Queues)
        {
            rules.Queues.TryAdd(queue.Name, new(view.Began));
            _context.Log($"{queue.Name} {queue.Rules}: {string.Join(' ', queue.Messages.Select(each => each.Id))}");
        }
    }

    /// <summary>Gives every dead letter a route, and consumes until each promised copy has arrived.</summary>
    private async Task DrainAsync()
    {
        foreach (string queue in _context.Paths.Limited.ToArray())
            await RunRoundAsync($"lift-team {queue}");
        for (DateTimeOffset began = rules.Now; _context.Ledger.Open is [var promise, ..];)
        {
            if (rules.Now - began > DrainTimeout)
            {
                throw promise.Places is [{ HasLeft: false } place]
                    ? new ViolationException("Undelivered", $"no consumer gets message {promise.Message.Id} {place}")
                    : ConfirmLedger.Lost(promise, _context.Round);
            }

            IEnumerable<string> routes = _context.Ledger.Open.SelectMany(each => each.Places)
                .Where(each => each.HasLeft).Select(each => rules.View[each.Queue]!).SelectMany(RoutesFor).Distinct();
            IEnumerable<string> takes = from queue in rules.View.Queues
                                        where queue is { HoldsDelays: false, Messages: not [] }
                                        select $"take {queue.Name} all";
            await RunRoundAsync(string.Join(';', [.. routes, .. takes, $"wait {RuleView.Sink} ms=700"]));
        }
    }

    private IEnumerable<string> RoutesFor(QueueView source) => source.Exchange is { Length: > 0 } exchange
        ? [$"exchange {exchange}", $"bind {exchange} to={RuleView.Sink}"]
        : MessagePaths.CertainTargets(rules.View, source.Name).Any() ? [$"dlq {source.Name}"]
        : [.. RaceGenerator.Queues.Select(DeclareTarget)];

    /// <summary>A transient queue cannot be a dead-letter topic.</summary>
    private string DeclareTarget(string queue) =>
        rules.View[queue] is { IsTransient: true } ? $"delete-queue {queue}" : $"queue {queue}";
}
