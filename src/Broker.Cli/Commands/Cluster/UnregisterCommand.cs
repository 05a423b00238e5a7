using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster unregister</c></summary>
internal sealed class UnregisterCommand : ClientCommand
{
    private readonly Argument<int> _broker = new("broker") { Description = "The id of the broker to unregister" };
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public UnregisterCommand()
        : base("unregister", "Remove a stopped broker that has no replicas and is not a metadata voter")
    {
        Arguments.Add(_broker);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        int id = parsed.GetRequiredValue(_broker);
        await client.Admin.UnregisterBrokerAsync(new BrokerId(id), token);
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["broker"] = id, ["unregistered"] = true });
        else
            Console.WriteLine($"unregistered broker {id}");
        await Console.Error.WriteLineAsync(
            $"note: disable the service of broker {id}. If it starts again, it rejoins the cluster and gets replicas.");
    }
}
