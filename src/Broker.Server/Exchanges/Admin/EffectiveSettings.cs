using System.Globalization;
using System.Text.Json;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Server.Exchanges.Admin;

/// <summary>Explains which settings a queue or exchange has, and where each comes from.</summary>
internal static class EffectiveSettings
{
    private const string DeliveryLimit = "x-delivery-limit";

    public static PolicyStatus? StatusOf(AppliedPolicies? applied) => applied is null
        ? null
        : new(applied.Policy?.Name, applied.Operator?.Name, FieldJson.FromTable(applied.Definition) ?? []);

    public static EffectiveSetting[]? Of(ExchangeDeclaration exchange)
    {
        const string Key = PolicyRules.AlternateExchange;
        return exchange.Alternate is not { } name ? null
            : exchange.Arguments[Key].IsMissing ? [From(exchange.Applied!.SourceOf(Key)!, Key, FieldValue.Of(name))]
            : [new(Key, JsonOf(FieldValue.Of(name)), EffectiveSetting.Argument)];
    }

    public static EffectiveSetting[]? Of(ClusterImage image, QueueDeclaration queue)
    {
        Dictionary<string, EffectiveSetting> overrides =
            image.FindTopic(queue.Id) is { } topic ? OverridesOf(image, topic, queue.Settings) : [];
        EffectiveSetting[] all =
        [
            .. PolicyRules.QueueArguments.Select(name => overrides.GetValueOrDefault(name) ?? Of(queue, name))
                .OfType<EffectiveSetting>(),
        ];
        return all is [] ? null : all;
    }

    private static EffectiveSetting? Of(QueueDeclaration queue, string argument)
    {
        if (queue.Settings[argument] is not { IsMissing: false } value)
            return null;
        string key = AppliedPolicies.KeyOf(argument);
        string source = queue.Arguments[argument] == value ? EffectiveSetting.Argument : EffectiveSetting.Declaration;
        return queue.Settings.PolicyOf(argument) is { } policy
            ? From(policy, key, value)
            : new(key, JsonOf(value), source);
    }

    /// <summary>The configs that have another value than the queue's arguments and policies imply.</summary>
    private static Dictionary<string, EffectiveSetting> OverridesOf(
        ClusterImage image, TopicImage topic, QueueArguments settings)
    {
        var (ofGroup, found) = (image.ConfigsOfGroup(topic.Name), new Dictionary<string, EffectiveSetting>());
        foreach ((string argument, string config, string implied) in settings.AllConfigs())
        {
            if ((ofGroup.GetValueOrDefault(config) ?? topic.Configs.GetValueOrDefault(config)) is { } text
                && (text != implied || settings[argument].IsMissing))
            {
                Add(argument, config, text, offset: 0);
            }
        }

        // The config includes the first delivery.
        if (ofGroup.GetValueOrDefault(ShareConfigTable.DeliveryCountLimit) is { } deliveries)
            Add(DeliveryLimit, ShareConfigTable.DeliveryCountLimit, deliveries, offset: -1);
        return found;

        void Add(string argument, string config, string text, int offset)
        {
            if (long.TryParse(text, CultureInfo.InvariantCulture, out long number))
            {
                JsonElement value = JsonOf(FieldValue.Of(number + offset));
                found[argument] = new(AppliedPolicies.KeyOf(argument), value, EffectiveSetting.Config, config);
            }
        }
    }

    private static EffectiveSetting From(PolicyDeclaration policy, string key, FieldValue value) => new(
        key, JsonOf(value), policy.IsOperator ? EffectiveSetting.OperatorPolicy : EffectiveSetting.Policy, policy.Name);

    private static JsonElement JsonOf(FieldValue value) => FieldJson.FromTable(FieldTable.Of(("", value)))![""];
}
