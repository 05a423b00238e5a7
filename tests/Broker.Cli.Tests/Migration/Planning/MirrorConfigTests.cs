using System.Text.RegularExpressions;
using Broker.Cli.Commands;
using Broker.Cli.Input;
using Broker.Cli.Tests.Contracts;
using Broker.Server.Configuration;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Setup;
using Xunit;

namespace Broker.Cli.Tests.Migration.Planning;

public sealed class MirrorConfigTests
{
    [Theory]
    [InlineData("config.properties.exclude", "confluent.placement.constraints", true)]
    [InlineData("config.properties.exclude", "redpanda.remote.read", true)]
    [InlineData("config.properties.exclude", "broker.backlog.max.bytes", true)]
    [InlineData("config.properties.exclude", "message.timestamp.before.max.ms", true)]
    [InlineData("config.properties.exclude", "cleanup.policy", false)]
    [InlineData("old->new.topics", "a.b", true)]
    [InlineData("old->new.topics", "a-b", false)]
    [InlineData("old->new.topics.exclude", "a.tmp", true)]
    [InlineData("old->new.topics.exclude", "a.replica", false)]
    [InlineData("old->new.topics.exclude", "a.store-changelog", false)]
    public void Its_patterns_select_the_right_names(string key, string name, bool matches)
    {
        string list = JavaProperties.Parse("f", MirrorConfig.Of([], new(["a."], ["*.tmp"]), [], 3, 1))[key];

        Assert.Equal(matches, list.Split(',').Any(pattern => Regex.IsMatch(name, $"^{pattern.Trim()}$")));
    }

    [Fact]
    public void The_manual_shows_the_excluded_configs() =>
        Assert.Contains($"exclude = {MirrorConfig.ExcludedConfigs}\n", Checkout.Read("docs/migrate/mirrormaker.md"));

    [Theory]
    [InlineData("sasl.jaas.config", "M required username=\"u\" password=\"hunter2\";")]
    [InlineData("sasl.password", "hunter2")]
    [InlineData("ssl.key.password", "hunter2")]
    public void A_secret_is_only_referred_to(string key, string value)
    {
        ConnectionProfile profile = new("p.properties", new() { ["security.protocol"] = "SASL_SSL", [key] = value });

        string lines = string.Join('\n', new MirrorLogin("old", profile.Connect("a:1"), profile).ToLines(new()));

        Assert.Contains($"p.properties:{key}}}", lines);
        Assert.DoesNotContain("hunter2", lines);
    }

    [Fact]
    public void MirrorMaker_sends_the_SASL_extensions()
    {
        ConnectionProfile profile = new("p.properties", new()
        {
            ["security.protocol"] = "SASL_SSL",
            ["sasl.mechanism"] = "OAUTHBEARER",
            ["sasl.oauthbearer.token.endpoint.url"] = "file:///token",
            ["sasl.oauthbearer.extensions"] = "logicalCluster=lkc-1",
        });

        IEnumerable<string> lines = new MirrorLogin("old", profile.Connect("a:1"), profile).ToLines(new());

        Assert.Contains(lines, line => line.Contains("extension_logicalCluster=\"lkc-1\""));
    }

    [Theory]
    [InlineData("User:a", "User:b")]
    [InlineData("Group:g", "")]
    public void An_allow_is_withheld_if_its_deny_cannot_be_copied(string denied, string kept)
    {
        Resource[] acls =
        [
            new("deny") { ["principal"] = denied, ["deny"] = "true", Denial = "unsupported" },
            .. "User:a User:b User:*".Split(' ').Select(name => new Resource(name) { ["principal"] = name }),
        ];

        var copied = TargetSetup.WithoutOrphanedGrants(acls).Where(acl => acl.Denial is null);

        Assert.Equal(kept, string.Join(' ', copied.Select(acl => acl.Name)));
    }
}
