using System.Text.Json;
using Broker.Interop.Tests.Clients;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Xunit;

namespace Broker.Interop.Tests.Security;

public sealed class SecuredClientTests(SecuredCluster secured) : IClassFixture<SecuredCluster>
{
    public static TheoryData<string> Mechanisms => ["SSL", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"];

    private string Scratch => secured.Cluster[1].Options.DataDirectory + "-scratch";

    // Debian's kcat is built without OIDC, so unsigned tokens are the only ones that it can send.
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Kcats_unsigned_token_is_rejected()
    {
        Requires.Programs("kcat");
        Dictionary<string, string> config = secured.ConfigFor("PLAIN");
        config["sasl.mechanism"] = "OAUTHBEARER";
        config["enable.sasl.oauthbearer.unsecure.jwt"] = "true";
        config["sasl.oauthbearer.config"] = "principal=admin";
        var error = await Assert.ThrowsAsync<StockClientException>(
            () => ChildProcess.RunAsync("kcat", ["-P", "-t", "any", "-F", Profile(config)], "hello\n"));
        Assert.Contains("Authentication failed: the token", error.Message);
    }

    [Theory]
    [InlineData("SSL")]
    [InlineData("PLAIN")]
    [InlineData("SCRAM-SHA-256")]
    [InlineData("SCRAM-SHA-512")]
    public async Task Kcat_writes_and_reads(string mechanism)
    {
        string[] common = ["-t", await NewTopicAsync(), "-F", Profile(secured.ConfigFor(mechanism))];
        await ChildProcess.RunAsync("kcat", ["-P", .. common], "hello\n");
        Assert.Equal("hello\n", await ChildProcess.RunAsync("kcat", ["-C", "-c1", .. common]));
    }

    [Theory]
    [MemberData(nameof(Mechanisms))]
    public async Task Kafkajs_writes_and_reads(string mechanism) => Assert.Equal("hello", await ChildProcess.RunAsync(
        StockClients.Node,
        [Path.Combine(Tree.Suite, "node", "kafkajs-secure.mjs"), await NewTopicAsync()],
        JsonSerializer.Serialize(secured.ConfigFor(mechanism))));

    [Theory]
    [MemberData(nameof(Mechanisms))]
    public async Task Confluent_writes_and_the_cli_connects_with_the_same_settings(string mechanism)
    {
        string topic = await NewTopicAsync();
        Dictionary<string, string> config = secured.ConfigFor(mechanism);
        config["message.timeout.ms"] = "30000";
        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(config).Build();
        Assert.Equal(0, (await producer.ProduceAsync(topic, new() { Value = "hello" }, Token)).Offset.Value);
        Assert.Contains(topic, await CliAsync(config, "topic list"));
    }

    [Fact]
    public async Task Confluent_and_the_cli_manage_the_same_users()
    {
        Dictionary<string, string> config = secured.ConfigFor("SCRAM-SHA-512");
        using IAdminClient admin = new AdminClientBuilder(config).Build();
        await admin.AlterUserScramCredentialsAsync([new UserScramCredentialUpsertion
        {
            User = "bob",
            Password = "p \"w;"u8.ToArray(),
            ScramCredentialInfo = new() { Mechanism = ScramMechanism.ScramSha512, Iterations = 8192 },
        }]);
        await CliAsync(config, "user set carol", "password\n");
        Assert.Matches("bob +SCRAM-SHA-512 +8192", await CliAsync(config, "user list"));
        var described = await admin.DescribeUserScramCredentialsAsync(["carol"]);
        Assert.Equal(2, described.UserScramCredentialsDescriptions.Single().ScramCredentialInfos.Count);

        Dictionary<string, string> bob = new(config)
        {
            ["sasl.username"] = "",
            ["sasl.password"] = "",
            ["sasl.jaas.config"] = """ScramLoginModule required username='bob' password="p \\"w;";""",
        };
        await CliAsync(bob, "topic list");
        await CliAsync(config, "user delete bob");
        var error = await Assert.ThrowsAsync<StockClientException>(() => CliAsync(bob, "topic list"));
        Assert.Contains("invalid user name or password", error.Message);
    }

    [Fact]
    public async Task The_cli_issues_certificates_from_an_existing_ca_and_overwrites_none()
    {
        Dictionary<string, string> config = secured.ConfigFor("SSL");
        string[] create = ["tls", "create", Path.GetDirectoryName(config["ssl.ca.location"])!, "--client", "alice"];
        var error = await Assert.ThrowsAsync<StockClientException>(
            () => ChildProcess.RunAsync(Tree.Executable, create));
        Assert.Contains("add --renew", error.Message);

        await ChildProcess.RunAsync(Tree.Executable, [.. create, "--renew"]);
        Assert.Contains(await NewTopicAsync(), await CliAsync(config, "topic list"));
    }

    private Task<string> CliAsync(Dictionary<string, string> config, string command, string input = "") =>
        ChildProcess.RunAsync(Tree.Executable, [.. command.Split(' '), "--profile", Profile(config)], input);

    private string Profile(Dictionary<string, string> config)
    {
        File.WriteAllLines(Scratch, config.Select(entry => $"{entry.Key}={entry.Value}"));
        return Scratch;
    }

    private async Task<string> NewTopicAsync()
    {
        string topic = $"secure-{Guid.NewGuid():N}";
        await secured.Cluster.CreateTopicAsync(topic);
        return topic;
    }
}
