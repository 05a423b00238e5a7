using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Setup;
using Broker.HttpApi;
using Broker.Model;
using Broker.Server.Http;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Cli.Tests.Contracts;

/// <summary>What scripts, dashboards and generated clients depend on stays as it was released.</summary>
[Trait("Tier", "Default")]
public sealed class ContractTests(CliFixture cli)
{
    private static readonly Lazy<ILookup<string, JsonField>> Fields = new(ReadFields);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Commands_and_options_stay() => new Contract("commands.txt").Verify(CommandList.Lines());

    [Fact]
    public void Json_fields_and_values_stay() => new Contract("json.txt").Verify(
        from command in Fields.Value
        from field in command
        select $"{command.Key} {(field.Path.StartsWith('.') ? "" : ".")}{field.Path} {field.Fact}");

    [Fact]
    public void Every_command_with_a_json_format_has_fields() => Assert.Empty(
        CommandList.Lines().Where(line => line.EndsWith(" --format json", StringComparison.Ordinal))
            .Select(line => line.Replace(" --format json", "")).Except(Fields.Value.Select(command => command.Key)));

    [Fact]
    public void Every_enumerated_field_has_values_from_the_cli_or_from_RemoteValues() => Assert.Empty(
        from command in Fields.Value
        from field in command.GroupBy(each => each.Path)
        where RemoteValues.IsEnumerated(field.Key) && !field.Any(each => each.Fact.StartsWith('='))
        select $"{command.Key} {field.Key}");

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Real_output_has_the_fields_that_were_read_from_the_source()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync("t", 1, Token);
        (string Command, string Arguments)[] runs =
        [
            ("produce", "t -k : --header a=b"), ("consume", "t -g g -n 1"), ("topic describe", "t"),
            ("group describe", "g"), ("group list", ""), ("queue create", "q"), ("queue describe", "q"),
            ("cluster raft", "t-0"), ("cluster status", ""), ("cluster voters list", ""), ("cluster config", "1"),
        ];
        foreach ((string command, string arguments) in runs)
        {
            string[] words = $"{command} {arguments} --format json -b {cluster.BootstrapServers}"
                .Split(' ', StringSplitOptions.RemoveEmptyEntries);
            CliResult result = await cli.PipeAsync(command == "produce" ? "k:v\n" : "", words);
            Assert.Empty(Flatten(JsonNode.Parse(result.Success())!, "").Except(Fields.Value[command]));
        }
    }

    [Fact]
    public void Metrics_and_labels_stay() => new Contract("metrics.txt").Verify(MetricList.Lines());

    [Fact]
    public async Task The_OpenAPI_document_stays()
    {
        await using HttpServer server = await HttpApiServer.StartAsync(
            new(new HostAndPort("127.0.0.1", 0), () => cli.Cluster[1].Node, NullLoggerFactory.Instance)
            {
                MapRoutes = SetupRoutes.Map,
            },
            Token);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        string document = await http.GetStringAsync($"http://{server.BoundAddress}/api/v1/openapi.json", Token);

        new Contract("openapi.txt").Verify(OpenApiList.Lines(JsonNode.Parse(document)!));
    }

    [Fact]
    public void A_rename_is_refused_and_an_addition_says_how_to_record_it()
    {
        Assert.Null(Contract.Difference("f", ["a", "b"], ["b", "a"]));
        Assert.Matches(@"Restore.*\n- b\n\+ c\n$", Contract.Difference("f", ["a", "b"], ["a", "c"]));
        Assert.Matches(@"BROKER_RECORD_CONTRACTS=1 .*\n\+ b\n$", Contract.Difference("f", ["a"], ["a", "b"]));
    }

    private static ILookup<string, JsonField> ReadFields()
    {
        var reader = new JsonFields(new CliSource());
        ILookup<string, JsonField> fields = (
            from each in CommandList.All()
            where each.Command.Action is not null
            from field in reader.Of(each.Command.GetType())
            let values = RemoteValues.Of(each.Name, field.Path).Select(value => field with { Fact = $"= {value}" })
            from fact in values.Prepend(field)
            select (each.Name, Field: fact)).ToLookup(each => each.Name, each => each.Field);
        string[] missed = [.. reader.Unvisited()];
        Assert.True(missed.Length == 0, $"JsonFields found no command that prints:\n{string.Join('\n', missed)}");
        return fields;
    }

    private static IEnumerable<JsonField> Flatten(JsonNode node, string path) => node.GetValueKind() switch
    {
        JsonValueKind.Object when path == ".configs" => [new(path, "object")],
        JsonValueKind.Object =>
            [new(path, "object"), .. node.AsObject().SelectMany(each => Flatten(each.Value!, $"{path}.{each.Key}"))],
        JsonValueKind.Array => [new(path, "array"), .. node.AsArray().SelectMany(item => Flatten(item!, $"{path}[]"))],
        JsonValueKind.String => [new(path, RemoteValues.IsEnumerated(path) ? $"= {node}" : "string")],
        JsonValueKind.Number => [new(path, "number")],
        _ => [new(path, "boolean")],
    };
}
