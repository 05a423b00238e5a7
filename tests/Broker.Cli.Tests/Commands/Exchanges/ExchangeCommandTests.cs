using System.Text.Json.Nodes;
using Xunit;

namespace Broker.Cli.Tests.Commands.Exchanges;

[Trait("Tier", "Default")]
public sealed class ExchangeCommandTests(CliFixture cli)
{
    [Fact]
    public async Task A_binding_keeps_the_types_of_its_arguments_and_protects_its_exchange()
    {
        string binding = $"cli:x --topic {await cli.NewTopicAsync()} --arg a=1 --arg b=\"1\" --arg x-match=any";
        (await RunAsync("exchange create cli:x --type headers --durable false")).Success();
        Assert.StartsWith("created", (await RunAsync($"exchange bind {binding}")).Success());

        JsonNode described = JsonNode.Parse((await RunAsync("exchange describe cli:x --format json")).Success())!;
        Assert.False((bool)described["exchange"]!["durable"]!);
        Assert.Equal("""{"a":1,"b":"1","x-match":"any"}""", described["bindings"]![0]!["arguments"]!.ToJsonString());
        Assert.Contains("force", (await RunAsync("exchange delete cli:x")).Error);
        Assert.Equal(1, (await RunAsync($"exchange unbind {binding} --key typo")).Code);
        Assert.Equal(2, (await RunAsync($"exchange unbind {binding} --queue too")).Code);
        Assert.Matches("cli:x +topic", (await RunAsync("vhost describe")).Success());

        Task<CliResult> RunAsync(string line) => cli.RunAsync(line.Split(' '));
    }
}
