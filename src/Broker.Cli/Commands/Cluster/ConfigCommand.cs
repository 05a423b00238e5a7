using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Configs;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster config</c></summary>
internal sealed class ConfigCommand : ClientCommand
{
    private readonly Argument<int?> _broker = new("broker")
    {
        Description = "A broker's number; without it, all brokers that have no value of their own",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string[]> _configs = new("--config", "-c")
    {
        Description = "name=value; may be given several times",
    };

    private readonly Option<string[]> _deleted = new("--delete-config")
    {
        Description = "name: back to what the broker has by itself; may be given several times",
    };

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public ConfigCommand()
        : base("config", "Change settings while brokers run, and show what they go by")
    {
        Arguments.Add(_broker);
        Options.Add(_configs);
        Options.Add(_deleted);
        Options.Add(_format);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        BrokerId? broker = parsed.GetValue(_broker) is { } id ? new BrokerId(id) : null;
        Dictionary<string, string?> configs = CommonOptions.Pairs(parsed.GetValue(_configs) ?? [], "--config");
        string[] deleted = [.. (parsed.GetValue(_deleted) ?? []).Distinct()];
        if (deleted.FirstOrDefault(configs.ContainsKey) is { } both)
            throw new UsageException($"--delete-config {both}: it is set by --config too; write one of the two");

        string[] changed = [.. configs.Keys, .. deleted];
        if (changed.Length > 0)
            await client.BrokerConfigs.AlterAsync(broker, configs, deleted, token);

        try
        {
            IReadOnlyList<BrokerConfig> now = await client.BrokerConfigs.DescribeAsync(broker, token);
            bool isAll = broker is null || changed.Length == 0;
            Print(isAll ? now : [.. now.Where(config => changed.Contains(config.Name))], parsed);
        }
        catch (UnreachableException) when (broker is not null && changed.Length > 0)
        {
            Console.Error.WriteLine($"changed; broker {broker} does not answer now, and goes by it when it runs again");
        }
    }

    private void Print(IReadOnlyList<BrokerConfig> now, ParseResult parsed)
    {
        if (parsed.GetValue(_format) == OutputFormat.Json)
        {
            Json.Print(now.Select(config => new JsonObject
            {
                ["name"] = config.Name,
                ["value"] = config.Value,
                ["from"] = Told(config),
                ["isReadOnly"] = config.IsReadOnly,
            }));
        }
        else if (now.Count == 0)
            Console.WriteLine("nothing is set on all brokers: each goes by its own configuration");
        else
        {
            TextTable.Print(
                ["NAME", "VALUE", "FROM", "CHANGES"],
                now.Select(config => new[]
                {
                    config.Name, config.Value ?? "", Told(config), config.IsReadOnly ? "by a restart" : "at once",
                }));
        }
    }

    private static string Told(BrokerConfig config) => config.Source switch
    {
        BrokerConfigSource.Broker => "this broker",
        BrokerConfigSource.AllBrokers => "all brokers",
        BrokerConfigSource.Configuration => "its configuration",
        _ => "the default",
    };
}
