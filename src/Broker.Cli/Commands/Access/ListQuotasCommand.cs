using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Quotas;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker quota list</c></summary>
internal sealed class ListQuotasCommand : ClientCommand
{
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ListQuotasCommand()
        : base("list", "List all client quotas") => Options.Add(_format);

    public static void Print(IEnumerable<ClientQuota> quotas, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            Json.Print(quotas.Select(quota => new JsonObject
            {
                ["user"] = quota.Entity.User,
                ["clientId"] = quota.Entity.ClientId,
                ["ip"] = quota.Entity.Ip,
                ["key"] = quota.Key,
                ["value"] = quota.Value,
            }));
            return;
        }

        TextTable.Print(["ENTITY", "QUOTA", "LIMIT"], quotas.Select(
            quota => new[] { quota.Entity.ToString(), quota.Key, quota.Value.ToString(CultureInfo.InvariantCulture) }));
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token) =>
        Print(await client.Quotas.ListAsync(token), parsed.GetValue(_format));
}
