using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker acl list</c></summary>
internal sealed class ListAclsCommand : ResultCommand
{
    private readonly AclResources _resources = new();
    private readonly Option<string> _principal = new("--principal") { Description = "User:NAME or Role:NAME" };

    public ListAclsCommand()
        : base("list", "List all ACLs and role memberships, or those that apply to the given resources")
    {
        foreach (Option option in (Option[])[_principal, .. _resources.Options])
            Options.Add(option);
    }

    public static JsonObject JsonOf(AclBinding acl) => new()
    {
        ["principal"] = acl.Principal,
        ["permission"] = $"{acl.Permission}",
        ["operation"] = $"{acl.Operation}",
        ["type"] = $"{acl.ResourceType}",
        ["pattern"] = $"{acl.PatternType}",
        ["name"] = acl.ResourceName,
        ["host"] = acl.Host,
    };

    public static Result ResultOf(IEnumerable<AclBinding> acls)
    {
        return new(acls.Select(JsonOf).ToJson(), new TextTable(
            ["PRINCIPAL", "PERMISSION", "OPERATION", "TYPE", "PATTERN", "NAME", "HOST"],
            acls.Select(acl => new[]
            {
                acl.Principal, $"{acl.Permission}", $"{acl.Operation}", $"{acl.ResourceType}", $"{acl.PatternType}",
                acl.ResourceName, acl.Host,
            })));
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        List<(AclResourceType Type, string Name)> resources = _resources.Read(parsed);
        IEnumerable<AclBinding> acls =
            await client.Acls.ListAsync(new AclFilter { Principal = parsed.GetValue(_principal) }, token);
        if (resources.Count > 0)
            acls = acls.Where(acl => resources.Any(each => each.Type == acl.ResourceType && acl.AppliesTo(each.Name)));
        return ResultOf(acls);
    }
}
