using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands.Protections;

/// <summary><c>broker protection list</c></summary>
internal sealed class ListProtectionsCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListProtectionsCommand()
        : base("list", "List the protected names and prefixes") => Options.Add(_format);

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        IReadOnlyList<ProtectionStatus> all = await client.Protections.ListAsync(token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(all.Select(each => new JsonObject
            {
                ["name"] = each.Protection.Name,
                ["prefixed"] = each.Protection.IsPrefix,
                ["topics"] = each.Topics,
            }));
            return;
        }

        TextTable.Print(
            ["NAME", "MATCH", "TOPICS"],
            all.Select(string[] (each) =>
                [each.Protection.Name, each.Protection.IsPrefix ? "prefix" : "exact", $"{each.Topics}"]));
    }
}
