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
        Assert.Contains("add --force", (await RunAsync("exchange delete cli:x")).Error);
        Assert.Equal(1, (await RunAsync($"exchange unbind {binding} --key typo")).Code);
        Assert.Equal(2, (await RunAsync($"exchange unbind {binding} --queue too")).Code);
        Assert.Matches("cli:x +topic", (await RunAsync("vhost describe")).Success());
    }

    [Fact]
    public async Task A_policy_that_discards_messages_needs_consent_and_is_exported()
    {
        const string Set = "policy set p --vhost pol --pattern ^q --set";
        (await RunAsync("vhost create pol")).Success();
        (await RunAsync("queue declare q --vhost pol --arg x-expires=900000")).Success();
        Assert.Contains("affects 1 queue", (await RunAsync($"{Set} dead-letter-exchange=x")).Success());
        CliResult dry = await RunAsync($"{Set} message-ttl=5 --dry-run");
        Assert.Equal((2, true), (dry.Code, dry.Output.Contains("DISCARDS DATA")));
        Assert.Contains("--accept-data-loss policies/pol.p", (await RunAsync($"{Set} message-ttl=5")).Error);
        Assert.Contains("dead-letter-exchange", (await RunAsync("policy list --vhost pol")).Success());
        Assert.Contains("write 'x-expires' as 'expires'", (await RunAsync($"{Set} x-expires=5")).Error);

        (await RunAsync($"{Set} message-ttl=6 --yes")).Success();
        (await RunAsync($"{Set} message-ttl=5 --accept-data-loss policies/pol.p")).Success();

        string explained = (await RunAsync("policy explain q --vhost pol")).Success();
        Assert.Matches("expires +900000 +argument\nmessage-ttl +5 +policy p", explained);
        Assert.Contains("""p,{"x-message-ttl":5}""", (await RunAsync("vhost describe pol")).Success());
        CliResult exported = await RunAsync("export --prefix pol.");
        Assert.Contains("policies:", exported.Success());
        Assert.DoesNotContain("is not exported, because", exported.Error);
        Assert.StartsWith("deleted", (await RunAsync("policy delete p --vhost pol")).Success());
        Assert.Equal(1, (await RunAsync("policy delete p --vhost pol")).Code);
    }

    [Fact]
    public async Task A_message_is_published_although_AMQP_is_off_and_one_without_a_route_fails()
    {
        string topic = await cli.NewTopicAsync();
        (await RunAsync($"exchange bind amq.topic --topic {topic} --key cli.*")).Success();
        const string Publish = "exchange publish amq.topic --body hello --header n=1 --key";

        Assert.Contains("would publish to 1", (await RunAsync($"{Publish} cli.a --dry-run")).Success());
        Assert.Equal(2, (await RunAsync($"{Publish} cli.a --message-id --dry-run")).Code);
        Assert.Equal(3, (await RunAsync($"{Publish}=--dry-run")).Code);
        Assert.Equal(3, (await RunAsync($"{Publish} --plan")).Code);
        Assert.Contains(topic, (await RunAsync($"{Publish} cli.a")).Success());

        Assert.Equal("hello\n", (await RunAsync($"consume {topic} --from earliest -e")).Success());
        Assert.Equal(3, (await RunAsync($"{Publish} typo")).Code);
        Assert.Equal(2, (await RunAsync($"{Publish} cli.a --file too")).Code);
        Assert.Matches(@"amq.direct +direct +0 +0 +0", (await RunAsync("exchange list --rates")).Success());
    }

    [Fact]
    public async Task A_dry_run_of_a_deletion_shows_the_loss_or_the_refusal_and_changes_nothing()
    {
        string[] setup =
        [
            "vhost create dry", "exchange create x --vhost dry --type x-delayed-message --arg x-delayed-type=fanout",
            "exchange create dead --vhost dry --type fanout", "queue declare parked --vhost dry",
            "queue declare q --vhost dry --arg x-dead-letter-exchange=dead",
            "exchange bind dead --vhost dry --queue parked", "exchange bind x --vhost dry --queue q",
        ];
        foreach (string line in setup)
            (await RunAsync(line)).Success();
        string before = (await RunAsync("vhost describe dry")).Success();

        Assert.Contains("has bindings", (await RunAsync("exchange delete x --vhost dry --dry-run")).Error);
        Assert.Equal(2, (await RunAsync("exchange unbind dead --vhost dry --queue parked --dry-run")).Code);
        Assert.Contains("has declared queues", (await RunAsync("vhost delete dry --dry-run")).Error);
        Assert.Equal(1, (await RunAsync("vhost delete dry")).Code);
        string[] deletions =
        [
            "exchange delete x --vhost dry --force", "queue delete q --vhost dry --accept-data-loss dry.q",
            "exchange unbind dead --vhost dry --queue parked --accept-data-loss bindings/dry.parked",
        ];
        foreach (string line in deletions)
            Assert.Contains("DISCARDS DATA", (await RunAsync($"{line} --dry-run")).Success());
        (await RunAsync("protection add dry. --prefixed")).Success();
        CliResult refused = await RunAsync("queue delete q --vhost dry --dry-run");
        (await RunAsync("protection remove dry. --prefixed")).Success();

        Assert.Equal((1, true), (refused.Code, refused.Output.Contains("refused: 'dry.q' is protected")));
        Assert.Equal(before, (await RunAsync("vhost describe dry")).Success());
    }

    [Fact]
    public async Task A_deletion_reports_what_went_with_the_exchange()
    {
        (await RunAsync("vhost create casc")).Success();
        (await RunAsync("exchange create up --vhost casc --auto-delete")).Success();
        (await RunAsync("exchange create down --vhost casc")).Success();
        (await RunAsync("exchange bind up --vhost casc --exchange down")).Success();

        string output = (await RunAsync("exchange delete down --vhost casc")).Success();

        Assert.StartsWith("deleted exchange 'down'", output);
        Assert.Contains("it also deletes 1 binding(s): 'up' to exchange 'down'", output);
        Assert.Contains("it also deletes 1 exchange(s): 'up'", output);
    }

    [Theory]
    [InlineData("queue declare lost --arg x-dead-letter-exchange=typo", "the dead letters of queue 'lost'")]
    [InlineData("exchange create lost --arg alternate-exchange=typo", "the unroutable messages of exchange 'lost'")]
    public async Task A_dry_run_of_a_declaration_reports_a_missing_exchange(string command, string loss) =>
        Assert.Contains($"DISCARDS DATA: {loss}", (await RunAsync($"{command} --dry-run")).Success());

    [Fact]
    public async Task A_rule_that_a_config_switches_off_is_explained_in_words()
    {
        (await RunAsync("vhost create off")).Success();
        (await RunAsync("queue declare q --vhost off --arg x-max-length=5")).Success();
        (await RunAsync("queue configure off.q -c broker.backlog.max.records=-1")).Success();

        Assert.Matches("max-length +off +config", (await RunAsync("policy explain q --vhost off")).Success());
    }

    private Task<CliResult> RunAsync(string line) => cli.RunAsync(line.Split(' '));
}
