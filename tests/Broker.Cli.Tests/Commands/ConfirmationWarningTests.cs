using System.Text;
using Broker.Testing;
using Xunit;

namespace Broker.Cli.Tests.Commands;

[Trait("Tier", "Default")]
public sealed class ConfirmationWarningTests(CliFixture cli)
{
    private const string Alter = "topic alter orders -c retention.ms=-1";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_change_of_rules_names_a_broker_that_is_cut_off()
    {
        await using TestCluster cluster =
            await TestCluster.StartAsync(new TestClusterOptions { HttpApi = true }, Token);
        await cluster.CreateTopicAsync("orders", token: Token);
        TestBroker entry = await cluster.WaitForMetadataLeaderAsync(Token), victim = cluster[(entry.Id % 3) + 1];
        Assert.Equal("", await RunAsync("queue create jobs"));
        Assert.Equal("", await RunAsync(Alter));
        await victim.IsolateAsync();
        string warning = $"broker {victim.Id} has not confirmed the change. It is down, stalled or cut off, and "
            + "applies the change when it returns. Until then it will delete nothing by the old rules.";

        string[] changes =
        [
            Alter, "cluster config -c log.retention.ms=-1", "group configure g -c consumer.session.timeout.ms=50000",
            "policy set p --pattern x --set message-ttl=60000", "policy delete p", "protection add orders",
            "protection remove orders", "queue configure jobs -c share.delivery.count.limit=7",
            "queue create orders --convert-topic --replication-factor 2",
        ];
        foreach (string change in changes)
            Assert.Equal((change, $"broker: warning: {warning}\n"), (change, await RunAsync(change)));
        const string Setup = "groups: [{name: a, configs: {consumer.session.timeout.ms: 50s}}, "
            + "{name: b, configs: {consumer.session.timeout.ms: 50s}}]";
        Assert.Equal("", await RunAsync("apply -", Setup));
        Assert.Equal($"broker: warning: {warning}\n", await RunAsync("apply - --yes", Setup));
        Assert.Equal("", await RunAsync($"{Alter} --dry-run"));
        Assert.Equal("", await RunAsync("cluster config"));

        using HttpClient http = new();
        using StringContent body = new("""{"configs":{"retention.ms":-1}}""", Encoding.UTF8, "application/json");
        using var response = await http.PatchAsync(new Uri(entry.HttpUrl, "/api/v1/topics/jobs/configs"), body, Token);
        Assert.Equal([warning], response.EnsureSuccessStatusCode().Headers.GetValues("X-Warning"));

        Task<string> RunAsync(string command, string input = "") => ErrorOfAsync(entry, command, input);
    }

    private async Task<string> ErrorOfAsync(TestBroker broker, string command, string input)
    {
        CliResult result = await cli.PipeAsync(input, [.. command.Split(' '), "-b", $"{broker.Address}"]);
        result.Success();
        return result.Error;
    }
}
