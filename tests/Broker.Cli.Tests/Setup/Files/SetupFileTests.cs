using System.Text;
using System.Text.Json.Nodes;
using Broker.Protocol.Input;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;
using Xunit;

namespace Broker.Cli.Tests.Setup.Files;

public sealed class SetupFileTests
{
    [Theory]
    [InlineData("# é\r\ntopics:\r\n\r\n- name: a # b\r\n  configs:\r\n    retention.ms: 90m  \r\n\u001a")]
    [InlineData("topics:\r\t- name: a\r\t\tconfigs:\r\t\t\tretention.ms:\t1.5h")]
    [InlineData("topics:\n\t- name: a\n\t  configs:\n\t\tretention.ms: 1h 30min")]
    [InlineData("topics:\n\u00a0\u00a0-\tname: a\n    configs: {retention.ms: 5_400_000,}")]
    [InlineData("---\nx-a: &a {name: b, configs: {retention.ms: 5.4e+06}}\ntopics: [{<<: [*a], name: a}]\n---\n")]
    [InlineData("```yaml\ntopics:\n- name:\u00a0a\n  configs:\n    retention.ms:\u00a090m\n```\n")]
    [InlineData("{topics: [{name: 'a', configs: {retention.ms: 90 minutes}}]}")]
    [InlineData("// a\n{\t\"topics\": [{\"name\": \"a\", /* b */ \"configs\": {\"retention.ms\": 5400000,},},],}")]
    public void Every_spelling_and_encoding_gives_the_same_topic(string text)
    {
        foreach (Encoding encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode])
        {
            Resource topic = Only(InputText.Decode([.. encoding.Preamble, .. encoding.GetBytes(text)], "f"));
            Assert.Equal(("a", "5400000"), (topic.Name, topic["retention.ms"]));
        }
    }

    [Theory]
    [InlineData("retention.bytes", "1.5 GB", "1610612736")]
    [InlineData("retention.bytes", "2Ti", "2199023255552")]
    [InlineData("retention.ms", "9223372036854775807", "9223372036854775807")]
    [InlineData("cleanup.policy", "[compact, delete]", "compact,delete")]
    [InlineData("remote.storage.enable", "Yes", "true")]
    [InlineData("min.cleanable.dirty.ratio", "0.50", "0.5")]
    public void Values_have_one_spelling(string key, string text, string value) =>
        Assert.Equal(value, Only($"topics:\n- name: a\n  configs:\n    {key}: {text}")[key]);

    [Theory]
    [InlineData("# nothing", "1: the file declares nothing")]
    [InlineData("\ntopic: []", "2: unknown key 'topic'.*mean 'topics'")]
    [InlineData("version: 2", "1: version must be 1")]
    [InlineData("topics:\n  a: {}", "1: topics must be a list")]
    [InlineData("topics:\n- name: a\n  replication_factor: 1", "3: .*mean 'replicationFactor'")]
    [InlineData("topics:\n- name: a\n  retention.ms: 1", "3: .*under 'configs'")]
    [InlineData("topics:\n- name: a\n  configs:\n    retension.ms: 1", "4: .*mean 'retention.ms'")]
    [InlineData("topics:\n- name: a\n- name: a", "3: topic 'a' is already declared on line 2")]
    [InlineData("topics:\n- name: a\n  name: b", "3: 'name' is already set on line 2")]
    [InlineData("topics:\n- partitions: 1\n- name: a b", "2: .*needs 'name'\nf.json:3: name is 'a b'")]
    [InlineData("topics:\n- name: a\n  partitions: 1.000", "3: partitions is '1.000'")]
    [InlineData("topics:\n- name: a\n  configs: {retention.ms: 1M}", "3: retention.ms is '1M'")]
    [InlineData("topics:\n- name: a\n  configs: {retention.bytes: 999999999999PiB}", "3: retention.bytes")]
    [InlineData("topics:\n- name: __consumer_offsets", "2: .*internal")]
    [InlineData("topics:\n- name: a\n- name: b\n partitions: 1", "4: invalid YAML")]
    [InlineData("topics: &a [*a]", "1: this alias has no anchor")]
    [InlineData("{\"topics\": [\n{\"name\": \"a\"}\n{}]}", "3: invalid JSON")]
    [InlineData("{\"topics\": [\n{\"name\": \"a\"}", "2: invalid JSON")]
    [InlineData("{\"topics\": [\n\n{\"nme\": \"a\"}]}", "3: unknown key")]
    [InlineData("queues:\n- name: a\n  ttl: 60", "3: .*with a unit")]
    [InlineData("queues:\n- name: a\n  ttl: 1h\n  configs: {share.record.ttl.ms: 1}", "4: .*already set on line 3")]
    [InlineData("users:\n- name: “a”", "2: .*typographic")]
    [InlineData("users:\n- name: a\n  password: hunter2", "3: .*passwordEnv")]
    [InlineData("users:\n- {name: a, password:hunter2}", "2: ")]
    [InlineData("users:\n- name: a\n  passwordEnv: hunter2!", "3: passwordEnv is invalid")]
    [InlineData("acls:\n- {principal: 'User:a', topic: t}", "2: an ACL needs operations")]
    [InlineData("quotas:\n- user: a", "2: a quota needs a limit")]
    public void A_mistake_names_its_line_and_never_a_password(string text, string expected)
    {
        Assert.Matches($"^f.json:{expected}", ErrorOf(text));
        Assert.DoesNotContain("hunter2", ErrorOf(text));
    }

    [Fact]
    public void Nesting_and_aliases_are_limited()
    {
        Assert.Contains("nested", ErrorOf("topics: " + new string('[', 100_000)));
        Assert.Contains("nested", ErrorOf("{\"topics\": " + new string('[', 100_000)));
        IEnumerable<string> doublings = Enumerable.Range(1, 70).Select(i => $"x-{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n");
        Assert.Contains("aliases expand", ErrorOf("x-0: &a0 text\n" + string.Concat(doublings)));
    }

    [Fact]
    public void Any_name_survives_an_export()
    {
        string[] names =
            ["null", "~", "007", "a:", "*", " a ", "a\n\t- b", "\u001b[2J\u202e", "é😀\u2028", "a #b", "“a”"];
        foreach (string name in names)
        {
            string yaml =
                YamlOutput.Of(new JsonObject { ["groups"] = new JsonArray(new JsonObject { ["name"] = name }) });
            Assert.Equal(name, Only(yaml).Name);
            Assert.False(yaml.AsSpan().ContainsAny('\u001b', '\u202e'));
        }
    }

    private static Resource Only(string text) =>
        SetupFile.Parse("f.yaml", text).Sections.Values.Single().Resources.Values.Single();

    private static string ErrorOf(string text) =>
        Assert.Throws<UsageException>(() => SetupFile.Parse("f.json", text)).Message;
}
