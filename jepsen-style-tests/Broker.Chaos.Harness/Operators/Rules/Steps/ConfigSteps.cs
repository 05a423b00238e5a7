using System.Globalization;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Messages;
using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Sets a rule of a declared queue as a topic or group config.</summary>
internal static class ConfigSteps
{
    /// <summary>The value that deletes a config.</summary>
    public const string Delete = "delete";

    private const sbyte DeleteOperation = 1;

    private static readonly Dictionary<string, string> Configs = new()
    {
        [Ttl] = "share.record.ttl.ms",
        [Expires] = "broker.queue.unused.expiry.ms",
        [Length] = "broker.backlog.max.records",
        [Overflow] = "broker.backlog.overflow",
        [DeliveryLimit] = "share.delivery.count.limit",
        [Window] = "share.deduplication.window.ms",
        [Topic] = "errors.deadletterqueue.topic.name",
    };

    /// <summary><c>config QUEUE RULE=VALUE [kafka]</c>, with the name and value that a policy would have.</summary>
    public static async Task<bool> SetAsync(RuleContext context, Step step)
    {
        // A config that arrives after its queue has expired would wait for the next queue with that name.
        if (context.View[step.Name] is not { Definition.Topic: { } topic } queue || context.CanExpire(queue)
            || Configs.Keys.FirstOrDefault(each => step.ValueOf(each) is not null) is not { } rule)
        {
            return false;
        }

        string? value = step.ValueOf(rule) is Delete ? null : step.ValueOf(rule);
        Dictionary<string, string?> configs = new() { [Configs[rule]] = Translate(context, rule, value) };
        ChangeReview? review =
            await context.ReviewAsync(new(ProposedChange.Configure, ProposedChange.Queue, topic, configs));
        if (await context.ChangeAsync(review, () => step.Has("kafka")
                ? AlterAsync(context.Calls, topic, Configs[rule], configs[Configs[rule]])
                : context.Calls.RunAsync(QueueOperations.Configure, new(topic, configs))) is null)
        {
            return false;
        }

        context.Queues[step.Name].Configs[rule] = value;
        return true;
    }

    private static string? Translate(RuleContext context, string rule, string? value) => (rule, value) switch
    {
        (_, null) => null,
        (Overflow, _) => value == DropHead ? QueuePolicies.DropOldest : QueuePolicies.Reject,
        (Topic, not "") => $"{context.Host}.{value}",

        // The config includes the first delivery.
        (DeliveryLimit, "-1") => $"{int.MaxValue}",
        (DeliveryLimit, _) => $"{int.Parse(value, CultureInfo.InvariantCulture) + 1}",
        _ => value,
    };

    private static async Task<ConfigureQueueResponse> AlterAsync(
        OperatorCalls calls, string name, string key, string? value)
    {
        sbyte type = QueuePolicies.IsTopicConfig(key) ? OperatorCalls.TopicResource : OperatorCalls.GroupResource;
        IncrementalAlterConfigsRequest request = new();
        request.Resources.Add(new() { ResourceType = type, ResourceName = name });
        request.Resources[0].Configs.Add(
            new() { Name = key, Value = value, ConfigOperation = value is null ? DeleteOperation : default });
        var result = (await calls.SendAsync(request, 1)).Responses[0];
        OperatorCalls.Check(result.ErrorCode, result.ErrorMessage);
        return new();
    }
}
