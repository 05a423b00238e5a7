using System.Text.Json;
using Broker.Cli.Setup.Files;
using Broker.Metadata;
using Broker.Metadata.Exchanges;

namespace Broker.Cli.Setup.RabbitMq;

/// <summary>Resolves RabbitMQ's policies and operator policies for the queues of a definitions file.</summary>
internal sealed class PolicyImport
{
    private static readonly string[] Targets =
        ["all", "queues", "classic_queues", "quorum_queues", "streams", "exchanges"];

    private static readonly string[] Limits =
        ["message-ttl", "expires", "max-length", "max-length-bytes", "delivery-limit", "consumer-timeout"];

    private static readonly string[] Supported =
        [.. Limits, "overflow", "dead-letter-exchange", "dead-letter-routing-key", "dead-letter-strategy"];

    /// <summary>The starts of the keys that tune RabbitMQ's replication and storage.</summary>
    private static readonly string[] Tuning = ["ha-", "queue-", "max-in-memory-", "target-group-size"];

    private readonly Policy[] _ofUsers;
    private readonly Policy[] _ofOperators;

    public PolicyImport(Definition root, Action<Definition, string> omit)
    {
        _ofUsers = [.. root.List("policies").Select(each => Read(each, each.Name, omit))];
        _ofOperators =
            [.. root.List("parameters").Where(IsOperatorPolicy).Select(at => Read(at.Child("value"), at.Name, omit))];
    }

    public static bool IsOperatorPolicy(Definition parameter) => parameter.Text("component") == "operator_policy";

    /// <summary>One policy of each sort applies. The operator's takes precedence, except over a lower limit.</summary>
    public Dictionary<string, JsonElement> ArgumentsFor(QueueDeclaration queue, string type)
    {
        Dictionary<string, JsonElement> merged = new(Select(_ofUsers));
        foreach ((string key, JsonElement value) in Select(_ofOperators))
        {
            if (LimitOf(value) <= LimitOf(merged.GetValueOrDefault(key)))
                merged[key] = value;
        }

        // RabbitMQ ignores in a policy what it would refuse as an argument.
        if (type != "quorum")
            Array.ForEach(["delivery-limit", "dead-letter-strategy"], key => merged.Remove(key));
        else if ($"{merged.GetValueOrDefault("overflow")}" == "reject-publish-dlx")
            merged.Remove("overflow");
        if (queue.Settings.DeadLetterExchange is null && !merged.ContainsKey("dead-letter-exchange"))
            merged.Remove("dead-letter-routing-key");
        return merged.Where(each => Supported.Contains(each.Key)).ToDictionary(at => $"x-{at.Key}", at => at.Value);

        Dictionary<string, JsonElement> Select(Policy[] policies) => policies
            .Where(each => each.Target is "all" or "queues" || each.Target == $"{type}_queues")
            .Where(each => each.Host == queue.VirtualHost && each.Matches(queue.Name))
            .MaxBy(each => each.Priority)?.Values ?? [];
    }

    private static long LimitOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Number && value.TryGetInt64(out long max) && max >= 0 ? max : long.MaxValue;

    private static Policy Read(Definition entry, string name, Action<Definition, string> omit)
    {
        (string target, long? priority) =
            (entry.Text("apply-to") ?? "all", Units.None.Parse(entry.Text("priority") ?? "0"));
        if (!Targets.Contains(target))
            entry.Report("apply-to", $"must be one of {string.Join(", ", Targets)}");
        if (priority is null)
            entry.Report("priority", "must be a whole number");
        Dictionary<string, JsonElement> values = entry.Table("definition");
        foreach (string key in values.Keys.Intersect(Limits))
        {
            if (values[key].ValueKind != JsonValueKind.Number || !values[key].TryGetInt64(out _))
                entry.Child("definition").Report(key, "must be a whole number, without quotes or a decimal point");
        }

        if (values.Keys.Intersect(Supported).Any())
            omit(entry, $"policy '{name}' for queues outside this file; see `broker queue declare --policy`");
        foreach (IGrouping<string, string> keys in values.Keys.Except(Supported).GroupBy(ReasonFor))
            omit(entry, $"{string.Join(", ", keys)} of policy '{name}': {keys.Key}");
        return new(entry.Host, target, entry.Pattern("pattern"), priority ?? 0, values);
    }

    private static string ReasonFor(string key) =>
        key == "alternate-exchange" ? "unroutable messages are dropped unless the exchange has it as an argument"
        : Tuning.Any(start => key.StartsWith(start, StringComparison.Ordinal)) ? "durable queues are always replicated"
        : "not supported";

    private sealed record Policy(
        string Host, string Target, Func<string, bool> Matches, long Priority, Dictionary<string, JsonElement> Values);
}
