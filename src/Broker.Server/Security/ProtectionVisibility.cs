using System.Text.RegularExpressions;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>
/// Applies a caller's ACLs to the names in protections and in their refusals. A protection also covers other resources
/// than the one that it names, and the metadata leader writes a refusal without knowing the caller.
/// </summary>
internal static partial class ProtectionVisibility
{
    [GeneratedRegex(
        @"exchange '(?<exchange>.*?)' in vhost '(?<host>.*?)'|'(?<topic>[\w.-]+)'"
        + @"|(?<=`broker protection remove )(?<protection>[\w.-]+)")]
    private static partial Regex Mention { get; }

    [GeneratedRegex(@"(run )?`broker protection remove (?<name>[\w.-]+)(?<prefixed> --prefixed)?`")]
    private static partial Regex Command { get; }

    /// <summary>For an interface with its own remedy. Release 1.4.0 needs the commands, so the wire has them.</summary>
    public static string WithoutCommands(string refusal) => Command.Replace(refusal, command =>
        $"lift the protection of {(command.Groups["prefixed"].Success ? "prefix " : "")}{command.Groups["name"]}");

    /// <summary>The protections that cover a topic whose name the caller knows.</summary>
    public static IEnumerable<ProtectionChanged> ProtectionsOf(
        this Authorizer authorizer, CallContext call, ClusterImage image, string topic) =>
        ProtectedNames.Covering(image, topic).Where(each => authorizer.CanSeeProtection(call, each.Name, [topic]));

    /// <param name="known">Topics that the caller may describe. The start of such a name reveals nothing.</param>
    public static bool CanSeeProtection(
        this Authorizer authorizer, in CallContext call, string name, IEnumerable<string> known) =>
        authorizer.Allows(call, AclOperation.Describe, Resource.Cluster) || authorizer.CanSeeTopic(call, name)
        || known.Any(topic => topic.StartsWith(name, StringComparison.Ordinal));

    public static Refusal Redact(this Authorizer authorizer, in CallContext call, Refusal refusal) =>
        refusal.Reason == RefusalReason.Protected
            ? refusal with { Message = authorizer.Redact(call, refusal.Message) }
            : refusal;

    /// <summary>Replaces the names in a protection's refusal that the caller may not describe.</summary>
    public static string Redact(this Authorizer authorizer, in CallContext call, string refusal)
    {
        // An authorized call covers the requested resource, and not what depends on it. Only a broker has no address.
        CallContext caller = call with { IsAuthorized = call is { IsAuthorized: true, Address: "" } };
        ClusterImage image = authorizer.Image();
        string[] known =
        [
            .. Mention.Matches(refusal).Select(mention => mention.Groups["topic"].Value)
                .Where(topic => topic != "" && authorizer.CanSeeTopic(caller, topic)),
        ];
        return Mention.Replace(refusal, mention => Substitute(mention.Groups) ?? mention.Value);

        string? Substitute(GroupCollection names)
        {
            if (names["protection"] is { Success: true, Value: var protection })
                return authorizer.CanSeeProtection(caller, protection, known) ? null : "NAME";
            if (names["topic"] is { Success: true, Value: var topic })
                return known.Contains(topic) || image.FindTopic(topic) is null ? null : "'(hidden)'";
            (string host, string name) = (names["host"].Value, names["exchange"].Value);
            Resource exchange = Resource.Exchange(TopologyNames.PrefixOf(host) + name) with { Declared = (host, name) };
            return authorizer.Allows(caller, AclOperation.Describe, exchange) ? null : "a hidden exchange";
        }
    }
}
