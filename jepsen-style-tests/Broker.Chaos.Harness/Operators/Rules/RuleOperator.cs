using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>
/// The random operator for the rules and routes of AMQP 0-9-1 queues. It runs one sequence in a new virtual host, and
/// audits all queues after each step. Its model uses none of the broker's code for rules.
/// </summary>
internal sealed class RuleOperator
{
    public const string Counted = "discarded messages found in the metric";

    private static readonly TimeSpan Settle = TimeSpan.FromMilliseconds(300);

    private readonly RuleContext _context;
    private readonly RuleViewReader _reader;

    public RuleOperator(RuleContext context) => (_context, _reader) = (context, new(context));

    /// <summary>The number of steps that have begun.</summary>
    public int Started { get; private set; }

    /// <summary>Returns the violation, or null.</summary>
    public async Task<string?> RunAsync(IEnumerable<Step> steps)
    {
        try
        {
            var counted = await _context.Transport.CountDeletedAsync();
            await _context.DeclareHostAsync();
            _context.View = await _context.RetryAsync(_reader.ReadAsync);
            await RunAsync(new Step($"queue {RuleView.Sink}"));
            foreach (Step step in steps)
            {
                Started++;
                await RunAsync(step);
            }

            await ReleaseWaitingAsync();
            if (counted is not null)
                await _context.UntilAsync(() => CheckCountsAsync(counted));
            _context.Tally.Add(Tally.Sequences);
            return (_context.WrongReport ?? _context.WrongDisplay)?.Message;
        }
        catch (ViolationException violation)
        {
            return violation.Message;
        }
    }

    private async Task RunAsync(Step step)
    {
        _context.Transport.Kafka.Log($"step: {step}");
        _context.IsLossPredicted = false;
        if (await RuleSteps.All[step.Verb](_context, step))
            _context.Tally.Add(step.Verb);

        await _context.PauseAsync(Settle);
        Step? change = step;
        await _context.UntilAsync(async () =>
        {
            RuleView after = await _context.RetryAsync(_reader.ReadAsync);
            bool hasExpiry = ForgetExpired(after);
            if (change is not null && !hasExpiry)
                CheckChange(change, after);
            CheckDisplay(after);
            ViolationException? pending = _context.Ledger.Audit(_context.View, after);
            (_context.View, change) = (after, null);
            return pending;
        });
    }

    /// <summary>A step forgets the queue that it deletes, so any other missing queue must have expired.</summary>
    private bool ForgetExpired(RuleView after)
    {
        bool hasExpiry = false;
        foreach (QueueView gone in _context.View.Queues.Where(each => after[each.Name] is null))
        {
            bool isDeleted = _context.Queues.GetValueOrDefault(gone.Name) is null;

            // A new expiry counts from the last use, so it can delete the queue before it is displayed.
            bool mayExpire = _context.CanExpire(gone) || (_context.IsLossPredicted && !gone.IsProtected);
            if (!isDeleted && !mayExpire)
                throw new ViolationException("Lost", $"queue {gone.Name} with the rules {gone.Rules} is gone");
            hasExpiry |= !isDeleted;
            _context.Queues.Remove(gone.Name);
            _context.Ledger.Forget(gone.Name);
        }

        return hasExpiry;
    }

    private void CheckChange(Step step, RuleView after)
    {
        // Lifting a protection is the consent to what the protection prevented.
        foreach (ChangeLoss loss in step.Verb == "unprotect" ? [] : ChangeLosses.Between(_context.View, after))
        {
            if (loss.IsProtected)
                throw new ViolationException("Unprotected", $"'{step}' was not refused, and {loss.Description}");
            if (!_context.IsLossPredicted)
                _context.Report("Unpredicted", $"the dry run of '{step}' reported no loss, but {loss.Description}");
        }
    }

    private void CheckDisplay(RuleView view)
    {
        foreach (QueueView queue in view.Queues)
        {
            _context.Transport.Kafka.Log(
                $"{queue.Name} {queue.Rules}: {string.Join(' ', queue.Messages.Select(each => each.Id + each.Key))}");
            if (!queue.HoldsDelays && _context.Queues.TryGetValue(queue.Name, out KnownQueue? known)
                && new RuleSources(queue, view.Topology.Policies, known.Configs).Compare() is { } difference)
            {
                _context.WrongDisplay ??= new("WrongDisplay", difference);
            }
        }
    }

    /// <summary>Routes everything to the sink alone, so that the dead letters that waited must arrive there.</summary>
    private async Task ReleaseWaitingAsync()
    {
        ForwardedMessages forwarding = _context.Ledger.Forwarding;
        foreach (string exchange in forwarding.Waiting.Select(ExchangeOf).Except([""]).ToArray())
        {
            await RunAsync(new Step($"exchange {exchange}"));
            foreach (string key in RuleView.Keys)
                await RunAsync(new Step($"bind {exchange} to={RuleView.Sink} key={key}"));
        }

        if (forwarding.Waiting.Count == 0)
            return;
        foreach (var protection in _context.View.Protections)
            await RunAsync(new Step($"unprotect {ProtectionSteps.NameOf(_context, protection)}"));
        foreach (QueueView queue in _context.View.Queues.Where(each => each.HasDeadLetterTopic))
            await RunAsync(new Step($"config {queue.Name} {DisplayedRules.Topic}={RuleView.Sink}"));
        foreach (BindingDefinition each in _context.View.Topology.Bindings.Where(b => b.Destination != RuleView.Sink))
            await RunAsync(new Step($"unbind {each.Source} to={each.Destination} key={each.RoutingKey}"));
        await _context.UntilAsync(async () =>
        {
            await RunAsync(new Step($"wait {RuleView.Sink} ms=0"));
            return forwarding.Waiting.FirstOrDefault(LeadsToSink) is { } letter
                ? new("Lost", $"message {letter.Id} left queue {letter.Queue}, and never reached a target")
                : null;
        });

        string ExchangeOf(MessageCopy letter) => _context.View[letter.Queue]?.Exchange ?? "";

        bool LeadsToSink(MessageCopy letter) =>
            _context.View[letter.Queue] is { } source && _context.View.Forward(source, letter.Key) is [RuleView.Sink];
    }

    /// <summary>A message with several possible reasons may be counted under any of them.</summary>
    private async Task<ViolationException?> CheckCountsAsync(IReadOnlyDictionary<string, long> before)
    {
        IReadOnlyDictionary<string, long> after = (await _context.Transport.CountDeletedAsync())!;
        List<MessageCopy> discarded = _context.Ledger.Discarded;
        foreach (string[] reasons in discarded.Select(each => each.Causes.ToArray()).Append(MessageCopy.Reasons))
        {
            MessageCopy[] lost = [.. discarded.Where(each => each.Causes.IsSubsetOf(reasons))];
            long counted = reasons.Sum(reason => after[reason] - before[reason]);
            if (counted < lost.Length)
            {
                return new("Uncounted", $"the messages {string.Join(' ', lost.Select(each => each.Queue + each.Id))} "
                    + $"were discarded, but the metric has {counted} for {string.Join(", ", reasons)}");
            }
        }

        _context.Tally.Add(Counted, discarded.Count);
        return null;
    }
}
