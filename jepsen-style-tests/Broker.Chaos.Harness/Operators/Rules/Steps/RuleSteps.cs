using System.Globalization;
using System.Text.Json;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>The verbs of <see cref="RuleOperator"/>. Every step is valid in every state, with any options.</summary>
internal static class RuleSteps
{
    /// <summary>Each returns whether it has done anything.</summary>
    public static IReadOnlyDictionary<string, Func<RuleContext, Step, Task<bool>>> All { get; } =
        new Dictionary<string, Func<RuleContext, Step, Task<bool>>>
        {
            ["queue"] = QueueSteps.DeclareAsync,
            ["delete-queue"] = QueueSteps.DeleteAsync,
            ["purge"] = QueueSteps.PurgeAsync,
            ["exchange"] = ExchangeSteps.DeclareAsync,
            ["delete-exchange"] = ExchangeSteps.DeleteAsync,
            ["bind"] = ExchangeSteps.BindAsync,
            ["unbind"] = ExchangeSteps.UnbindAsync,
            ["policy"] = PolicySteps.SetAsync,
            ["delete-policy"] = PolicySteps.DeleteAsync,
            ["config"] = ConfigSteps.SetAsync,
            ["publish"] = TrafficSteps.PublishAsync,
            ["take"] = TrafficSteps.TakeAsync,
            ["wait"] = TrafficSteps.WaitAsync,
            ["protect"] = ProtectionSteps.AddAsync,
            ["unprotect"] = ProtectionSteps.RemoveAsync,
            ["delete-schema"] = NeighbourSteps.DeleteSchemaAsync,
            ["claim-topic"] = NeighbourSteps.ClaimTopicAsync,
        };

    /// <exception cref="FormatException">A step has an unknown verb, or no name.</exception>
    public static Step[] Parse(string sequence) => Step.Parse(sequence, [.. All.Keys]);

    public static bool IsExchange(string name) => name is "x" or "y" or "z" or "missing";

    public static long? NumberOf(this Step step, string option) =>
        step.ValueOf(option) is { } text ? long.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>The options with values, as a table of arguments.</summary>
    /// <param name="rename">Returns an option's key in the table, or null to leave the option out.</param>
    public static Dictionary<string, JsonElement> TableOf(this Step step, Func<string, string?> rename) =>
        (from pair in step.Words.Select(word => word.Split('='))
         where pair.Length == 2 && rename(pair[0]) is not null
         select KeyValuePair.Create(rename(pair[0])!, Json(pair[1]))).ToDictionary();

    public static JsonElement Json(string value) =>
        JsonElement.Parse(long.TryParse(value, CultureInfo.InvariantCulture, out _) ? value : $"\"{value}\"");
}
