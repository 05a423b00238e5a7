using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker acl list</c></summary>
internal sealed class ListAclsCommand : ClientCommand
{
    private readonly AclResources _resources = new();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<string> _principal = new("--principal") { Description = "User:NAME or Role:NAME" };

    public ListAclsCommand()
        : base("list", "List all ACLs and role memberships, or those that apply to the given resources")
    {
        foreach (Option option in (Option[])[_principal, .. _resources.Options, _format])
            Options.Add(option);
    }

    public static void Print(IEnumerable<AclBinding> acls, OutputFormat format)
    {
        string[] columns = ["principal", "permission", "operation", "type", "pattern", "name", "host"];
        IEnumerable<string[]> rows = acls.Select(acl => new[]
        {
            acl.Principal, $"{acl.Permission}", $"{acl.Operation}", $"{acl.ResourceType}", $"{acl.PatternType}",
            acl.ResourceName, acl.Host,
        });
        if (format == OutputFormat.Json)
            Json.Print(rows.Select(row => new JsonObject(columns.Zip(row, Property))));
        else
            TextTable.Print([.. columns.Select(column => column.ToUpperInvariant())], rows);

        static KeyValuePair<string, JsonNode?> Property(string key, string value) => new(key, value);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        List<(AclResourceType Type, string Name)> resources = _resources.Read(parsed);
        IEnumerable<AclBinding> acls =
            await client.Acls.ListAsync(new AclFilter { Principal = parsed.GetValue(_principal) }, token);
        if (resources.Count > 0)
            acls = acls.Where(acl => resources.Any(each => each.Type == acl.ResourceType && acl.AppliesTo(each.Name)));
        Print(acls, parsed.GetValue(_format));
    }
}
