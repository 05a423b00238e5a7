using System.Text.Json.Nodes;
using Broker.Interop.Tests.Clients;
using Broker.Workflows.Setup.Files;
using Xunit;

namespace Broker.Documented.Tests;

/// <summary>This version accepts the frozen setup files and broker settings.</summary>
public sealed class ConfigurationTests
{
    private static readonly string Executable = Path.Combine(AppContext.BaseDirectory, "broker");

    [Fact]
    public void The_setup_files_parse()
    {
        const string Sample = "cluster-configs/setup/two-teams.yaml";
        (string Id, string Text)[] files =
        [
            .. from block in FrozenManual.Blocks
               where block is { Page: "docs/operate/setup-files.md", Language: "yaml" }
               select (block.Id, block.Text),
            (Sample, FrozenManual.Files[Sample]),
        ];

        Assert.Equal(5, files.Length);
        Breaks.None(
            from file in files
            let error = Record.Exception(() => SetupFile.Parse("setup.yaml", file.Text))
            where error is not null
            select $"{file.Id}: {error.Message}");
    }

    [Fact]
    [Trait("Tier", "Default")]
    public async Task The_settings_pass_the_config_check()
    {
        using var folder = new ScratchFolder();
        string keys = folder.PathOf("keys");
        await ChildProcess.RunAsync(Executable, ["tls", "create", keys, "--broker", "localhost"]);
        File.Move($"{keys}/broker-1.pem", $"{keys}/broker.pem");
        await File.WriteAllTextAsync($"{keys}/admin.password", "a password", TestContext.Current.CancellationToken);
        (string Id, JsonObject Settings)[] examples = [.. Examples()];
        List<string> breaks = [];
        foreach ((string id, JsonObject settings) in examples)
        {
            // An excerpt gets the settings that its page assumes.
            if (settings.TryAdd("broker.id", 1))
            {
                settings.TryAdd("data.dir", "data");
                settings.TryAdd("listeners.client.bind", "127.0.0.1:9092");
                settings.TryAdd("metadata.voters", "1@127.0.0.1:9192");
                settings.TryAdd("ssl.keystore.location", "/etc/broker/broker.pem");
                settings.TryAdd("listener.security.protocol.map", "client:SASL_SSL");
            }

            string file = folder.PathOf("broker.json");
            await File.WriteAllTextAsync(
                file, $"{settings}".Replace("/etc/broker", keys), TestContext.Current.CancellationToken);
            Exception? error = await Record.ExceptionAsync(() =>
                ChildProcess.RunAsync(Executable, ["config", "check", "--skip-startup-checks", "--config", file]));
            if (error is not null)
                breaks.Add($"{id}: {error.Message}");
        }

        Assert.Equal(14, examples.Length);
        Breaks.None(breaks);
    }

    private static IEnumerable<(string, JsonObject)> Examples() =>
    [
        .. from file in FrozenManual.Files
           where Path.GetDirectoryName(file.Key) == "cluster-configs"
           select (file.Key, JsonNode.Parse(file.Value)!.AsObject()),
        .. from block in FrozenManual.Blocks
           where block.Language is "json" or "properties" && block.Heading != "The admin's profile"
           where block.Page.StartsWith("docs/operate/", StringComparison.Ordinal)
               || block.Page is "docs/develop/amqp.md" or "docs/migrate/rabbitmq-api.md"
           let isJson = block.Language == "json"
           select (block.Id, isJson ? JsonNode.Parse(block.Text)!.AsObject() : Properties(block.Text)),
    ];

    private static JsonObject Properties(string text) => new(
        from line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        let parts = line.Split('=', 2)
        select KeyValuePair.Create(parts[0], (JsonNode?)parts[1]));
}
