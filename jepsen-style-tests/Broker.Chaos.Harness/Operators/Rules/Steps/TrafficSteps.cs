using System.Text.Json;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Publishes and consumes messages, and lets time pass.</summary>
internal static class TrafficSteps
{
    private const int Batch = 4;

    /// <summary>
    /// <c>publish NAME [key=KEY] [delay=MS] [repeat]</c> sends messages to a queue or an exchange. With <c>repeat</c>,
    /// they all have one message id.
    /// </summary>
    public static async Task<bool> PublishAsync(RuleContext context, Step step)
    {
        RuleView view = context.View;
        (string exchange, string key) =
            RuleSteps.IsExchange(step.Name) ? (step.Name, step.ValueOf("key") ?? "a") : ("", step.Name);
        long? delay = view.DelayQueueOf(exchange) is null ? null : step.NumberOf("delay");
        string[] queues = delay is null ? view.Route(exchange, key) : [view.DelayQueueOf(exchange)!.Name];
        Dictionary<string, JsonElement>? headers =
            delay is null ? null : new() { ["x-delay"] = RuleSteps.Json($"{delay}") };
        (int? first, int confirmed) = (null, 0);
        for (int i = 0; i < Batch; i++)
        {
            bool isRepeat = step.Has("repeat") && i > 0;
            PublishedMessage message = context.Ledger.Publish(key, context.Now, delay, isRepeat, queues);
            first ??= message.Id;
            PublishRequest request = new(exchange, key, context.Host, headers)
            {
                MessageId = $"{(isRepeat ? first : message.Id)}",
                Payload = QueuedMessage.BodyOf(message.Id),
            };
            if (!await SendAsync(context, request, queues))
                continue;

            foreach (QueueView queue in queues.Select(name => view[name]!))
            {
                MessageCopy copy = context.Ledger.Confirm(message, queue.Name, context.Now);
                if (isRepeat && confirmed > 0 && queue.Rules.Limit(DisplayedRules.Window) > 0)
                    copy.MustLeave = DisplayedRules.Window;
                if (!step.Has("repeat") && !queue.Rules.RemovesUnread && !queue.Forwards && !queue.Rules.LengthDrops
                    && queue.Messages.Count + confirmed >= queue.Rules.Limit(DisplayedRules.Length))
                {
                    context.Report("NotInForce", $"queue {queue.Name} is full by {queue.Rules}, but took a message");
                }
            }

            confirmed++;
        }

        context.Tally.Add(Tally.Acknowledged, confirmed);
        return confirmed > 0;
    }

    /// <summary><c>take QUEUE [reject|requeue]</c> gets messages, and acknowledges them by default.</summary>
    public static async Task<bool> TakeAsync(RuleContext context, Step step)
    {
        if (context.View[step.Name] is not { } queue)
            return false;

        Settling outcome = OutcomeOf(step);
        List<QueuedMessage> taken =
            await context.Transport.TakeAsync(context.Host, step.Name, Batch - 1, outcome) ?? [];
        taken.ForEach(each => context.Ledger.Settle(queue, each.Id, outcome));
        return taken is not [];
    }

    public static Settling OutcomeOf(Step step) =>
        step.Has("reject") ? Settling.Reject : step.Has("requeue") ? Settling.Requeue : Settling.Ack;

    /// <summary><c>wait NAME [ms=MS]</c>. By default, it outlasts the short TTLs and delays.</summary>
    public static async Task<bool> WaitAsync(RuleContext context, Step step)
    {
        await context.PauseAsync(TimeSpan.FromMilliseconds(step.NumberOf("ms") ?? 3000));
        return true;
    }

    /// <summary>Returns whether the message was confirmed.</summary>
    private static async Task<bool> SendAsync(RuleContext context, PublishRequest request, string[] queues)
    {
        try
        {
            await context.Calls.RunAsync(ExchangeOperations.Publish, request);
            return true;
        }
        catch (Exception failure) when (failure is RetryException or RefusalException)
        {
            context.Transport.Kafka.Log($"not confirmed: {failure.Message}");
            QueueView[] targets = [.. queues.Select(name => context.View[name]!)];
            if (!failure.Message.Contains("A destination refused", StringComparison.Ordinal))
            {
                context.Ledger.ExpectUnknownArrivals(queues);
            }
            else if (!targets.Any(each => each.Rules.RefusesBeyond is not null)
                && !context.View.Queues.Any(context.CanExpire))
            {
                string rules = string.Join(", ", targets.Select(each => $"{each.Name} {each.Rules}"));
                context.Report("FalseCause", $"no displayed rule of {rules} refuses messages: {failure.Message}");
            }

            return false;
        }
    }
}
