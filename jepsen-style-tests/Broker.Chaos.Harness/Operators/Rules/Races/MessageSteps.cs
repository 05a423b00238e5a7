using Broker.Chaos.Harness.Operators.Rules.Steps;
using Broker.Protocol.Records;

namespace Broker.Chaos.Harness.Operators.Rules.Races;

/// <summary>Publishes and consumes messages while other steps run. Each attempt is made once.</summary>
internal static class MessageSteps
{
    public const string Refused = "publishes that were not confirmed, or were returned";
    public const string RefusedByTeam = "publishes refused while a target's team was limited";
    public const string DelayWrites = "direct writes to a delayed exchange's topic";
    public const string LongLoops = "jobs rejected nine times in a row";

    private const int Batch = 4;
    private const int All = 200;
    private const int LongLoop = 9;

    /// <summary>
    /// <c>publish NAME [mandatory] [delay=MS] [count=N] [every=MS]</c> sends messages to a queue or an exchange, and
    /// does not wait for one confirm before the next message.
    /// </summary>
    public static async Task<bool> PublishAsync(RaceContext context, Step step)
    {
        RuleContext rules = context.Rules;
        (string exchange, string key) = RuleSteps.IsExchange(step.Name) ? (step.Name, "a") : ("", step.Name);
        long? delay = step.NumberOf("delay");
        await using IRuleChannel? channel = await context.TryAsync(() => rules.Transport.OpenChannelAsync(rules.Host));
        List<Task<bool>> sends = [];
        while (channel is not null && sends.Count < (step.NumberOf("count") ?? Batch))
        {
            sends.Add(SendAsync(channel));
            await rules.PauseAsync(TimeSpan.FromMilliseconds(step.NumberOf("every") ?? 0));
        }

        bool isAnyConfirmed = false;
        foreach (Task<bool> send in sends)
            isAnyConfirmed |= await send;
        return isAnyConfirmed;

        async Task<bool> SendAsync(IRuleChannel open)
        {
            PublishedMessage message = NewMessage(context, key, delay);
            message.IsMandatory = step.Has("mandatory");
            bool isConfirmed = await context.TryAsync(() => open.PublishAsync(exchange, message));
            context.Log($"message {message.Id} {(isConfirmed ? "is" : "is not")} confirmed");
            context.Overlaps.AddTraffic(Overlaps.Publishes, message.At);
            rules.Tally.Add(isConfirmed ? Tally.Acknowledged : Refused);
            if (isConfirmed)
                context.Round.Confirms.Add(new(message, step, Route));
            else if (Route(rules.View).Any(context.Paths.Limited.Contains))
                rules.Tally.Add(RefusedByTeam);
            return isConfirmed;
        }

        string[] Route(RuleView view) =>
            delay is not null && view.DelayQueueOf(exchange) is { } delays ? [delays.Name] : view.Route(exchange, key);
    }

    /// <summary>
    /// <c>produce NAME</c> writes a record to the topic of a queue or a delayed exchange. A delayed exchange must
    /// refuse the record or deliver it.
    /// </summary>
    public static async Task<bool> ProduceAsync(RaceContext context, Step step)
    {
        RuleContext rules = context.Rules;
        if ((rules.View[step.Name] ?? rules.View.DelayQueueOf(step.Name)) is not { Definition.Topic: { } topic } queue)
            return false;

        PublishedMessage message = NewMessage(context, "a", delay: 0);
        message.IsMandatory = true;
        using RecordBatchBuilder batch = new();
        batch.Append(message.At.ToUnixTimeMilliseconds(), null, QueuedMessage.BodyOf(message.Id));
        byte[] records = batch.Build().ToArray();
        rules.Tally.Add(DelayWrites, queue.HoldsDelays ? 1 : 0);
        if (await context.TryAsync(() => rules.Calls.ProduceAsync(topic, records)) is null)
            return false;

        context.Round.Confirms.Add(new(message, step, _ => [queue.Name]));
        return true;
    }

    /// <summary><c>take QUEUE [reject|requeue] [all]</c> gets messages, and acknowledges them by default.</summary>
    public static async Task<bool> TakeAsync(RaceContext context, Step step) =>
        await TakeAsync(context, step.Name, step.Has("all") ? All : Batch, TrafficSteps.OutcomeOf(step)) is not [];

    /// <summary><c>retry QUEUE [times=N]</c> rejects messages whenever a retry loop brings them back.</summary>
    public static async Task<bool> RetryAsync(RaceContext context, Step step)
    {
        List<int> rejected = [];
        for ((int passes, int idle) = (0, 0); passes < (step.NumberOf("times") ?? 12) && idle < 8;)
        {
            List<int> taken = await TakeAsync(context, step.Name, 2 * Batch, Settling.Reject);
            rejected.AddRange(taken);
            (passes, idle) = taken is [] ? (passes, idle + 1) : (passes + 1, 0);
            await context.Rules.PauseAsync(TimeSpan.FromMilliseconds(400));
        }

        context.Rules.Tally.Add(LongLoops, rejected.CountBy(id => id).Count(each => each.Value >= LongLoop));
        return rejected is not [];
    }

    private static PublishedMessage NewMessage(RaceContext context, string key, long? delay)
    {
        context.Round.Sent++;
        return context.Rules.Ledger.Publish(key, context.Rules.Now, delay, isRepeat: false, []);
    }

    private static async Task<List<int>> TakeAsync(RaceContext context, string queue, int max, Settling outcome)
    {
        (RuleContext rules, Round round, List<int> ids) = (context.Rules, context.Round, []);
        DateTimeOffset lastDelivery = default;
        List<QueuedMessage>? taken = await context.TryAsync(() => rules.Transport.TakeAsync(
            rules.Host, queue, max, outcome, message =>
            {
                ids.Add(message.Id);
                lastDelivery = rules.Now;
                context.Paths.Settle(rules.Ledger[message.Id], queue, outcome);
            }));
        context.Log($"{outcome} in {queue}: {string.Join(' ', ids)}");
        round.Delivered[queue] = round.Delivered.GetValueOrDefault(queue) + ids.Count;

        // The last get can have acquired a message that it did not deliver.
        if (taken is null || round.HasFault)
        {
            context.Paths.Interrupt(queue);
            context.Ledger.NoteHeld(queue, round.HasFault ? ids.Count + 1 : 1);
        }

        if (outcome == Settling.Reject && ids is not [] && rules.View[queue] is { Forwards: true })
            context.Overlaps.AddTraffic(Overlaps.DeadLetters, lastDelivery);
        return ids;
    }
}
