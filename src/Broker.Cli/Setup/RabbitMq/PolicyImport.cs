using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Cli.Setup.Exchanges;
using Broker.Cli.Setup.Files;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.Cli.Setup.RabbitMq;

/// <summary>Translates the policies and operator policies of a definitions file.</summary>
internal sealed class PolicyImport
{
    private readonly string? _copying;
    private readonly Action<Definition, string> _omit;
    private readonly ILookup<string, string> _names;
    private readonly ILookup<string, PolicyDeclaration> _byHost;

    /// <param name="copying">Why the file's queues get the values instead of policies; null if they do not.</param>
    public PolicyImport(Definition root, string? copying, Action<Definition, string> omit)
    {
        (_copying, _omit) = (copying, omit);
        _names = root.List("queues").Concat(root.List("exchanges")).ToLookup(each => each.Host, each => each.Name);
        Resource?[] all =
        [
            .. root.List("policies").Select(each => Read(each, each.Name, isOperator: false)),
            .. root.List("parameters").Where(IsOperatorPolicy)
                .Select(each => Read(each.Child("value"), each.Name, isOperator: true)),
        ];
        Entries = [.. all.OfType<Resource>()];
        _byHost = Entries.Select(PolicyKind.DeclarationOf).ToLookup(each => each.VirtualHost);
    }

    public Resource[] Entries { get; }

    public static bool IsOperatorPolicy(Definition parameter) => parameter.Text("component") == "operator_policy";

    /// <summary>The queue's own policy values, and those of the file's policies as arguments.</summary>
    public Dictionary<string, JsonElement> ArgumentsFor(Definition entry, QueueDeclaration queue)
    {
        queue = queue with { Applied = PolicyRules.Select(_byHost[queue.VirtualHost], queue) };
        if (_copying is not null && queue.Arguments["x-overflow"] is { IsMissing: false } own
            && queue.Settings["x-overflow"] != own)
        {
            _omit(entry, $"the policy's overflow for {queue}, which has that argument, because {_copying}");
        }

        return FieldJson.FromTable(PolicyArguments.Of(queue)) ?? [];
    }

    /// <summary>Null if it is invalid, or cannot match anything.</summary>
    private Resource? Read(Definition entry, string name, bool isOperator)
    {
        (string target, long? priority) =
            (entry.Text("apply-to") ?? PolicyRules.All, Units.None.Parse(entry.Text("priority") ?? "0"));
        if (!PolicyRules.Targets.Contains(target))
            entry.Report("apply-to", $"must be one of {string.Join(", ", PolicyRules.Targets)}");
        if (priority is not (>= int.MinValue and <= int.MaxValue))
            entry.Report("priority", "must be a whole number");
        Dictionary<string, JsonElement> values = entry.Table("definition");
        foreach (IGrouping<string?, string> keys in values.Keys.GroupBy(ReasonFor))
        {
            if (keys.Key is { } reason)
                _omit(entry, $"{string.Join(", ", keys)} of policy '{name}': {reason}");
        }

        if (_copying is not null && values.Keys.Any(key => ReasonFor(key) is null))
            _omit(entry, $"policy '{name}' for queues outside this file, because {_copying}");

        // A policy without effective keys still keeps those of a lower priority from applying.
        values = values.Where(each => PolicyRules.IsKnown(each.Key)).ToDictionary();
        string[] invalid = [.. values.Keys.Where(key => CheckValue(key) is not null)];
        Array.ForEach(invalid, key => entry.Child("definition").Report(key, $"is invalid: {CheckValue(key)}"));
        if (invalid is not [] || !PolicyRules.Targets.Contains(target) || PatternOf(entry, name) is not { } pattern)
            return null;
        PolicyDefinition policy =
            new(name, pattern, values, entry.Host, target, int.CreateSaturating(priority ?? 0), isOperator);
        return PolicyKind.Describe(policy) with { Line = entry.Line };

        string? CheckValue(string key) => PolicyRules.CheckValue(key, FieldJson.ToTable(values)[key]);
    }

    private string? ReasonFor(string key) =>
        !PolicyRules.IsKnown(key) ? "not supported"
        : !PolicyRules.HasEffect(key) ? "durable queues are always replicated"
        : _copying is not null && key == PolicyRules.AlternateExchange
            ? "unroutable messages are dropped unless the exchange has it as an argument"
        : null;

    /// <summary>A pattern that needs backtracking is replaced by the names of the file that it matches.</summary>
    private string? PatternOf(Definition entry, string name)
    {
        string pattern = entry.Required("pattern");
        if (PolicyPattern.Check(pattern) is not { } problem)
            return pattern;
        string[] names = [.. _names[entry.Host].Distinct().Where(entry.Pattern("pattern")).Select(Regex.Escape)];
        _omit(entry, $"policy '{name}' for names outside this file, because {problem}");
        return names is [] ? null : $"^({string.Join('|', names)})$";
    }
}
