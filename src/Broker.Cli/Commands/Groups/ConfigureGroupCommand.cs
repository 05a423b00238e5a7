using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;

namespace Broker.Cli.Commands.Groups;

/// <summary><c>broker group configure GROUP</c></summary>
internal sealed class ConfigureGroupCommand : ResultCommand
{
    private readonly Argument<string> _group = CommonOptions.Group();
    private readonly Option<string[]> _configs = new("--config", "-c") { Description = "name=value; may be repeated" };
    private readonly Option<string[]> _deleted = new("--delete-config")
    {
        Description = "Reset this config to its default; may be repeated",
    };

    public ConfigureGroupCommand()
        : base("configure", "Change and show the configs of a consumer or streams group; it need not exist yet")
    {
        Arguments.Add(_group);
        Options.AddAll(_configs, _deleted, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string group = parsed.GetRequiredValue(_group);
        var changes = CommonOptions.Changes(parsed.GetValue(_configs), parsed.GetValue(_deleted));
        if (changes.Keys.FirstOrDefault(name => !IsOfGroup(name)) is { } other)
            throw new UsageException($"{other}: use a consumer. or streams. config, or 'broker queue configure'");
        if (await StopsAtAsync(
            $"{DryRun.Describe(changes)} in group '{group}'",
            check => check.ConfigureAsync(ConfigResourceType.Group, group, changes)))
        {
            return null;
        }

        if (changes.Count > 0)
            await client.Configs.AlterAsync(ConfigResourceType.Group, group, changes, token);
        HasChangedRules = changes.Count > 0;

        var configs = (await client.Configs.DescribeAsync(ConfigResourceType.Group, group, token))
            .Where(each => IsOfGroup(each.Name));
        JsonNode? values = configs.ToDictionary(each => each.Name, each => each.Value).ToJson();
        return new(new JsonObject { ["id"] = group, ["configs"] = values }, new TextTable(
            ["CONFIG", "VALUE", "SOURCE"],
            configs.Select(each => new[] { each.Name, each.Value ?? "", each.IsDefault ? "default" : "set" })));
    }

    private static bool IsOfGroup(string config) =>
        config.StartsWith("consumer.", StringComparison.Ordinal)
        || config.StartsWith("streams.", StringComparison.Ordinal);
}
