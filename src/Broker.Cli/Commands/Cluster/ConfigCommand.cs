using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Model;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration.Live;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster config</c></summary>
internal sealed class ConfigCommand : ResultCommand
{
    private readonly Argument<int?> _broker = new("broker")
    {
        Description = "A broker id; omit it for the cluster-wide default",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string[]> _configs = new("--config", "-c")
    {
        Description = "Set a config, as name=value (repeatable)",
    };

    private readonly Option<string[]> _deleted = new("--delete-config")
    {
        Description = "Delete the dynamic config of this name (repeatable)",
    };

    public ConfigCommand()
        : base("config", "Show the effective broker configs, or change them without a restart")
    {
        Arguments.Add(_broker);
        Options.Add(_configs);
        Options.Add(_deleted);
        Options.AddAll(DryRun.Option(), LossConsent.AcceptOption());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        BrokerId? broker = parsed.GetValue(_broker) is { } id ? new BrokerId(id) : null;
        string[] deleted = [.. (parsed.GetValue(_deleted) ?? []).Distinct()];
        Dictionary<string, string?> all = CommonOptions.Changes(parsed.GetValue(_configs), deleted);
        Intent intent = new(
            $"{DryRun.Describe(all)} in {(broker is null ? "all brokers" : $"broker {broker}")}",
            check => check.ConfigureAsync(ConfigResourceType.Broker, $"{broker}", all))
        {
            Change = all.Count == 0 ? null : new(ProposedChange.Configure, ProposedChange.Broker, $"{broker}", all),
            NameOfLoss = loss => loss.Config ?? all.Keys.First(),
        };
        if (await StopsAtAsync(intent))
            return null;

        var configs = all.Where(each => each.Value is not null).ToDictionary();
        string[] changed = [.. configs.Keys, .. deleted];
        if (changed.Length > 0)
            await client.BrokerConfigs.AlterAsync(broker, configs, deleted, token);
        HasChangedRules = changed.Length > 0;
        foreach (string name in configs.Keys.Where(name => DynamicSettings.Find(name) is { HasEffect: false }))
            Console.Error.WriteLine($"warning: {name} is stored, but a dynamic value has no effect");

        try
        {
            IReadOnlyList<BrokerConfig> now = await client.BrokerConfigs.DescribeAsync(broker, token);
            bool isAll = broker is null || changed.Length == 0;
            return ResultOf(isAll ? now : [.. now.Where(config => changed.Contains(config.Name))]);
        }
        catch (UnreachableException) when (broker is not null && changed.Length > 0)
        {
            Console.Error.WriteLine(
                $"changed; broker {broker} is not responding and will apply the change when it is back");
            return null;
        }
    }

    private static Result ResultOf(IReadOnlyList<BrokerConfig> now)
    {
        JsonArray json = now.Select(config => new JsonObject
        {
            ["name"] = config.Name,
            ["value"] = config.Value,
            ["from"] = Told(config),
            ["isReadOnly"] = config.IsReadOnly,
        }).ToJson();
        return new(
            json,
            now.Count == 0
                ? "no cluster-wide dynamic configs are set"
                : new TextTable(
                    ["NAME", "VALUE", "FROM", "CHANGES"],
                    now.Select(config => new[]
                    {
                        config.Name, config.Value ?? "", Told(config), config.IsReadOnly ? "on restart" : "dynamically",
                    })));
    }

    private static string Told(BrokerConfig config) => config.Source switch
    {
        BrokerConfigSource.Broker => "this broker",
        BrokerConfigSource.AllBrokers => "all brokers",
        BrokerConfigSource.Configuration => "its configuration",
        _ => "the default",
    };
}
