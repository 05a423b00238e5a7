using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>Translates the policies and operator policies of a definitions file.</summary>
internal sealed class PolicyImport
{
    private const string WhyCopied = "policies need Alter on the cluster, or the whole vhost";

    private readonly ImportTarget _target;
    private readonly Omissions _omissions;
    private readonly ILookup<string, string> _names;
    private readonly ILookup<string, PolicyDeclaration> _byHost;

    /// <summary>The policies that cover only the file's names, and why.</summary>
    private readonly List<(Definition Entry, PolicyDefinition Policy, string Cause)> _narrowed = [];

    public PolicyImport(Definition root, ImportTarget target, Omissions omissions)
    {
        (_target, _omissions) = (target, omissions);
        _names = root.List("queues").Concat(root.List("exchanges")).ToLookup(each => each.Host, each => each.Name);
        Resource?[] all =
        [
            .. root.List("policies").Select(each => Read(each, each.Name, isOperator: false)),
            .. root.List("parameters").Where(IsOperatorPolicy)
                .Select(each => Read(each.Child("value"), each.Name, isOperator: true)),
        ];
        Entries = [.. all.OfType<Resource>()];
        _byHost = Entries.Select(PolicyKind.DeclarationOf).ToLookup(each => each.VirtualHost);
        foreach ((Definition entry, PolicyDefinition policy, string cause) in _narrowed)
        {
            // The other names get the next policy instead.
            bool hidesLimits = _byHost[policy.VirtualHost].Any(other => other.IsOperator == policy.IsOperator
                && other.Name != policy.Name && other.Priority <= policy.Priority
                && other.Definition.Fields.Any(each => PolicyRules.HasEffect(each.Name)));
            Omit(
                entry, policy.Name, $"policy '{policy.Name}' for names outside this file, because {cause}",
                isLoss: hidesLimits || policy.Definition.Keys.Any(KeepsMessages));
        }
    }

    public Resource[] Entries { get; }

    public static bool IsOperatorPolicy(Definition parameter) => parameter.Text("component") == "operator_policy";

    /// <summary>Whether a queue's type decides which policies of the virtual host match it.</summary>
    public bool DependOnTypes(string host) => _byHost[host].Any(PolicyRules.DependsOnType);

    /// <summary>Lists a queue whose values from an earlier import differ from those of the file's policies.</summary>
    public void CompareCopied(Definition entry, QueueDeclaration queue, Dictionary<string, JsonElement> values)
    {
        Dictionary<string, JsonElement> arguments = ArgumentsFor(entry, queue);
        if (ArgumentTable.Format(arguments) == ArgumentTable.Format(values))
            return;
        (FieldTable wanted, FieldTable copied) = (FieldJson.ToTable(arguments), FieldJson.ToTable(values));
        bool isStricter = copied.Fields.Any(each =>
            !each.Value.IsEquivalentTo(wanted[each.Name]) && !AppliedPolicies.IsLower(wanted[each.Name], each.Value));
        bool lacksKey = _target.CopiesPolicies
            && wanted.Fields.Any(at => copied[at.Name].IsMissing && KeepsMessages(AppliedPolicies.KeyOf(at.Name)));
        Omit(
            entry, queue.Name, $"other values for {queue}, which keeps those that an earlier import copied",
            isStricter || lacksKey, ResourceKinds.DeclaredQueues);
    }

    /// <summary>The queue's own policy values, and those of the file's policies as arguments.</summary>
    public Dictionary<string, JsonElement> ArgumentsFor(Definition entry, QueueDeclaration queue)
    {
        queue = queue with { Applied = PolicyRules.Select(_byHost[queue.VirtualHost], queue) };
        if (_target.CopiesPolicies && queue.Arguments["x-overflow"] is { IsMissing: false } own
            && queue.Settings["x-overflow"] != own)
        {
            Omit(
                entry, queue.Name, $"the policy's overflow for {queue}, which has that argument, because {WhyCopied}",
                isLoss: !queue.Settings.DropsHead, ResourceKinds.DeclaredQueues);
        }

        return FieldJson.FromTable(PolicyArguments.Of(queue)) ?? [];
    }

    /// <summary>Whether a queue or exchange without this key of a policy may drop more messages.</summary>
    private static bool KeepsMessages(string key) => key is PolicyRules.AlternateExchange or "delivery-limit"
        or "overflow" or "dead-letter-exchange" or "dead-letter-routing-key" or "dead-letter-strategy"
        or "federation-upstream" or "federation-upstream-set";

    private void Omit(Definition entry, string name, string text, bool isLoss, ResourceKind? kind = null)
    {
        if (isLoss)
            _omissions.AddLoss(entry, name, kind ?? ResourceKinds.Policies, "policies", text);
        else
            _omissions.Add(entry.Line, text);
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
                Omit(entry, name, $"{string.Join(", ", keys)} of policy '{name}': {reason}", keys.Any(KeepsMessages));
        }

        if (_target.CopiesPolicies && values.Keys.Where(key => ReasonFor(key) is null).ToArray() is [_, ..] own)
        {
            string text = $"policy '{name}' for queues outside this file, because {WhyCopied}";
            Omit(entry, name, text, isLoss: own.Any(KeepsMessages));
        }

        // A policy without effective keys still keeps those of a lower priority from applying.
        values = values.Where(each => PolicyRules.IsKnown(each.Key)).ToDictionary();
        string[] invalid = [.. values.Keys.Where(key => CheckValue(key) is not null)];
        Array.ForEach(invalid, key => entry.Child("definition").Report(key, $"is invalid: {CheckValue(key)}"));
        if (invalid is not [] || !PolicyRules.Targets.Contains(target))
            return null;
        PolicyDefinition policy = new(
            name, entry.Required("pattern"), values, entry.Host, target, int.CreateSaturating(priority ?? 0),
            isOperator);
        return Narrow(entry, policy) is { } usable ? PolicyKind.Describe(usable) with { Line = entry.Line } : null;

        string? CheckValue(string key) => PolicyRules.CheckValue(key, FieldJson.ToTable(values)[key]);
    }

    private string? ReasonFor(string key) =>
        !PolicyRules.IsKnown(key) ? "not supported"
        : !PolicyRules.HasEffect(key) ? "durable queues are always replicated"
        : _target.CopiesPolicies && key == PolicyRules.AlternateExchange
            ? "unroutable messages are dropped unless the exchange has it as an argument"
        : null;

    /// <summary>A pattern that the cluster cannot match is replaced by the names of the file that it matches.</summary>
    private PolicyDefinition? Narrow(Definition entry, PolicyDefinition policy)
    {
        if (PolicyPattern.Check(policy.Pattern) is not { } problem)
            return policy;
        string[] names = [.. _names[entry.Host].Distinct().Where(entry.Pattern("pattern")).Select(Regex.Escape)];
        _narrowed.Add((entry, policy, problem));
        return names is [] ? null : policy with { Pattern = $"^({string.Join('|', names)})$" };
    }
}
