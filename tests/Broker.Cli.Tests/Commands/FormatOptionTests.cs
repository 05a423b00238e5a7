using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Cli.Tests.Contracts;
using Broker.Model;
using Xunit;

namespace Broker.Cli.Tests.Commands;

/// <summary>Every result has a JSON form. Commands that need a cluster of their own are tested with it.</summary>
public sealed class FormatOptionTests(CliFixture cli) : IDisposable
{
    private static readonly (string Command, string Reason)[] WithoutFormat =
    [
        ("completion", "prints a shell script"),
        ("dev", "runs until it is stopped, and prints only a banner and logs"),
        ("serve", "runs until it is stopped, and prints only logs"),
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("format-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Every_command_takes_format_json_unless_it_is_listed_with_a_reason() => Assert.Equal(
        WithoutFormat.Select(each => each.Command),
        CommandList.All().Where(each => each.Command.Action is not null).Select(each => each.Name)
            .Except(CommandList.Lines().Where(line => line.EndsWith(" --format json", StringComparison.Ordinal))
                .Select(line => line.Replace(" --format json", "")))
            .Order(StringComparer.Ordinal));

    [Fact]
    public async Task Topic_create_and_delete_report_whether_they_changed_anything()
    {
        string name = $"t{Guid.NewGuid():N}";

        JsonNode created = await RunAsync("topic", "create", name);
        string id = $"{(await RunAsync("topic", "describe", name))["id"]}";

        AssertJson($$"""{"name": "{{name}}", "id": "{{id}}", "created": true}""", created);
        AssertJson(
            $$"""{"name": "{{name}}", "created": false}""", await RunAsync("topic", "create", name, "--if-not-exists"));
        AssertJson(
            """["all its records are deleted"]""",
            (await RunAsync("topic", "delete", name, "--dry-run"))["discards"]!);
        AssertJson($$"""{"name": "{{name}}", "deleted": true}""", await RunAsync("topic", "delete", name));
        AssertJson(
            $$"""{"name": "{{name}}", "deleted": false}""", await RunAsync("topic", "delete", name, "--if-exists"));
    }

    [Fact]
    public async Task Config_check_shows_the_settings_and_the_owner_that_claim_has_set()
    {
        string[] settings =
        [
            "--set=broker.id=2", $"--set=data.dir={_folder}/data", "--set=metadata.voters=1@127.0.0.1:7001",
            "--set=listeners.client.bind=127.0.0.1:9002", "--set=peer.bind=127.0.0.1:7002",
            "--set=http.bind=127.0.0.1:8002", $"--set=remote.storage.url=file://{_folder}/store",
        ];
        string[] check = ["config", "check", "--skip-startup-checks", .. settings];
        string cluster = $"{ClusterId.New(new Random(1))}";

        JsonObject result = (await RunAsync(check)).AsObject();
        JsonNode claimed = await RunAsync(["remote-storage", "claim", $"--cluster={cluster}", .. settings]);
        JsonNode store = (await RunAsync([.. check, "--remote-storage"]))["remoteStorage"]!;

        Assert.True(result.Remove("peerAuthentication", out JsonNode? authentication));
        Assert.Contains($"peer authentication: {authentication}\n", (await cli.RunAsync(check)).Success());
        string url = $"{claimed["url"]}";
        Assert.StartsWith($"file://{_folder}/store", url);
        AssertJson(
            $$"""
            {
              "broker": 2, "role": "observer", "dataDirectory": "{{_folder}}/data",
              "listeners": [{"name": "client", "bind": "127.0.0.1:9002", "advertised": "127.0.0.1:9002"}],
              "peerBind": "127.0.0.1:7002", "peerAdvertised": "127.0.0.1:7002", "httpBind": "127.0.0.1:8002",
              "metadataVoters": ["1@127.0.0.1:7001"], "aclsEnabled": false,
              "remoteStorage": {"url": "{{url}}", "tested": false}, "warnings": []
            }
            """,
            result);
        Assert.Equal((cluster, cluster, true), ($"{claimed["cluster"]}", $"{store["owner"]}", (bool)store["tested"]!));
    }

    [Fact]
    public async Task Tls_create_lists_its_files()
    {
        AssertJson(
            $$"""
            {
              "truststore": "{{_folder}}/ca.crt", "createdCa": true,
              "keystores": [
                {"path": "{{_folder}}/broker-7.pem", "broker": 7},
                {"path": "{{_folder}}/client-app.pem", "client": "app"}
              ]
            }
            """,
            await RunAsync("tls", "create", _folder, "--broker=7=a", "--client=app"));
        Assert.False((bool)(await RunAsync("tls", "create", _folder, "--client=other"))["createdCa"]!);
    }

    [Fact]
    public async Task Deploy_prepare_lists_the_hosts_and_advises_on_standard_error()
    {
        using Process process = Process.Start(
            new ProcessStartInfo(
                Path.Combine(AppContext.BaseDirectory, "broker"),
                ["deploy", "prepare", $"{_folder}/prod", "a.test", "--rack=a.test=r1", "--days=10", "--format=json"])
            {
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["XDG_CONFIG_HOME"] = _folder },
            })!;
        Task<string> error = process.StandardError.ReadToEndAsync(Token);
        string output = await process.StandardOutput.ReadToEndAsync(Token);
        JsonNode result = new CliResult(await CliFixture.WaitForExitAsync(process), output, await error).Json();

        Assert.True(result["hosts"]![0]!.AsObject().Remove("certificateExpiresAt", out JsonNode? expiry));
        Assert.InRange(((DateTimeOffset)expiry! - DateTimeOffset.UtcNow).TotalDays, 9, 11);
        AssertJson(
            $$"""
            {
              "profile": "prod", "profileFile": "{{_folder}}/broker/prod.properties",
              "hosts": [{
                "broker": 1, "host": "a.test", "rack": "r1", "role": "voter", "bundle": "{{_folder}}/prod/a.test",
                "status": "created"
              }]
            }
            """,
            result);
        Assert.Contains("scp -r", await error);
    }

    [Fact]
    public async Task Debug_bundle_names_its_archive_and_what_is_missing()
    {
        JsonNode result = await RunAsync(
            "debug", "bundle", "--offline", "--set=broker.id=1", $"--data-dir={_folder}", $"--output={_folder}/b.zip");

        Assert.Equal($"{_folder}/b.zip", $"{result["path"]}");
        Assert.Contains("the cluster: --offline was given", result["missing"]!.AsArray().Select(each => $"{each}"));
        Assert.True(File.Exists($"{_folder}/b.zip"));
    }

    [Fact]
    public async Task Runbook_prints_the_list_and_an_entry()
    {
        JsonArray all = (await RunAsync("runbook")).AsArray();
        JsonNode entry = await RunAsync("runbook", "disk_hung");

        Assert.Equal($"{entry["title"]}", $"{all.Single(each => $"{each!["name"]}" == $"{entry["name"]}")!["title"]}");
        string text = (await cli.RunAsync("runbook", "disk_hung")).Success();
        Assert.StartsWith($"{entry["title"]}\n\n{entry["text"]}\n", text);
        AssertJson(
            """{"name": "hosts#replacing-a-disk", "title": "Replacing a disk"}""",
            entry["related"]!.AsArray().Single(each => $"{each!["name"]}" == "hosts#replacing-a-disk")!);
    }

    [Fact]
    public async Task Chaos_check_prints_the_verdict_that_it_writes()
    {
        await File.WriteAllTextAsync(
            $"{_folder}/history.jsonl",
            """
            {"index":0,"time":1,"process":1,"type":"invoke","f":"send","value":[["send",0,3]]}
            {"index":1,"time":2,"process":1,"type":"ok","f":"send","value":[["send",0,[17,3]]]}
            """,
            Token);

        CliResult result = await cli.RunAsync("chaos", "check", _folder, "--format=json");

        JsonNode verdict = JsonNode.Parse(result.Output)!;
        AssertJson(await File.ReadAllTextAsync($"{_folder}/verdict.json", Token), verdict);
        Assert.Equal(1, (int)verdict["operations"]!);
        Assert.Equal((await cli.RunAsync("chaos", "check", _folder)).Code, result.Code);
    }

    private static void AssertJson(string expected, JsonNode actual) =>
        Assert.Equal(JsonNode.Parse(expected)!.ToJsonString(), actual.ToJsonString());

    private async Task<JsonNode> RunAsync(params string[] command) =>
        (await cli.RunAsync([.. command, "--format=json"])).Json();
}
