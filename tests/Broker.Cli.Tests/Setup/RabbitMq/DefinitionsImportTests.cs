using Broker.Cli.Setup;
using Broker.Cli.Setup.Files;
using Broker.Cli.Setup.RabbitMq;
using Broker.Cli.Tests.Contracts;
using Xunit;

namespace Broker.Cli.Tests.Setup.RabbitMq;

public sealed class DefinitionsImportTests
{
    internal static string Sample => Checkout.Read("tests/Broker.Cli.Tests/Setup/RabbitMq/definitions.json");

    [Fact]
    public void Policies_become_resources_and_the_rest_is_listed()
    {
        SetupFile file = SetupFile.Parse("definitions.json", Sample);

        Assert.Contains(file.Declared(ResourceKinds.Policies).Values, each => each["operator"] == "true");
        Assert.Equal(
            """{"x-queue-type":"quorum"}""",
            file.Declared(ResourceKinds.DeclaredQueues)["orders.new' in vhost 'prod"]["policy"]);
        Assert.Equal(["name"], file.Declared(ResourceKinds.DeclaredQueues)["Shop.Order, café"].Values.Keys);
        Assert.Equal(3, file.Declared(ResourceKinds.Bindings).Count);
        string notes = string.Join('\n', file.Import!.Notes);
        string[] omitted =
            ["password", "tags", "shovel", "ha-mode", "stream", "'reply'", "x-delayed-message", "binding to 'history'"];
        Assert.All(omitted, text => Assert.Contains(text, notes));
        Assert.DoesNotContain("secret-", notes);
    }

    [Theory]
    [InlineData("\"durable\": false", "\"durable\": 7", "f:26: durable is '7'")]
    [InlineData("\"^orders\",", "\"(\",", "f:18: the regular expression")]
    [InlineData("\"priority\": 2", "\"priority\": []1", "invalid JSON")]
    [InlineData("\"quorum_queues\"", "\"queue\"", "f:18: 'apply-to' must be one of")]
    [InlineData("\"type\": \"topic\",", "", "f:29: 'type' is missing")]
    [InlineData("\"topic_permissions\": []", "\"topic_permissions\": 1", "must be a list")]
    [InlineData("500,", "null,", "f:11: 'max-length' is invalid")]
    [InlineData("\"name\": \"prod\"", "\"name\": \"Prod\"", "which 'vhosts' does not list")]
    public void A_mistake_names_its_line(string right, string wrong, string error) => Assert.Contains(
        error, Assert.Throws<UsageException>(() => SetupFile.Parse("f", Sample.Replace(right, wrong))).Message);

    [Theory]
    [InlineData(".*", "*", true)]
    [InlineData("^$", "", true)]
    [InlineData(@"^a\..*$", "a.*", true)]
    [InlineData(@"^(amq\.gen.*|(?:a|b)-x)$|^c", "a-x amq.gen* b-x c*", true)]
    [InlineData("^a.b|c", "a.b* c*", false)]
    [InlineData("^a.*b$", "", false)]
    [InlineData(@"^a\.*", "", false)]
    [InlineData("^(?!a|b).*", "", false)]
    [InlineData("^(a|b){2}", "", false)]
    [InlineData("^[a|.*|b]", "", false)]
    public void An_expression_becomes_names_and_prefixes(string expression, string expected, bool isExact)
    {
        (NamePattern[] patterns, bool exact) = NamePattern.Of(expression);

        IEnumerable<string> texts = patterns.Select(each => each.Text + (each.IsPrefix ? "*" : ""));
        Assert.Equal((expected, isExact), (string.Join(' ', texts.Order(StringComparer.Ordinal)), exact));
    }

    [Theory]
    [InlineData(@"^team1\.[a-z]+$", "team1.")]
    [InlineData(@"^(a|b)-\d|^cd?", "a- b- c")]
    [InlineData("^(ab)?c", "")]
    [InlineData("^a|b", " a")]
    [InlineData("^[|]a", "")]
    public void The_names_of_an_expression_are_searched_by_their_start(string expression, string expected) =>
        Assert.Equal(expected, string.Join(' ', NamePattern.StartsOf(expression).Order(StringComparer.Ordinal)));

    [Theory]
    [InlineData("prod", ".*", "topic", "prod.*")]
    [InlineData("/", ".*", "topic", "print")]
    [InlineData("/", "^pr", "topic", "print")]
    [InlineData("/", "^pri", "topic", "pri*")]
    [InlineData("/", "^amq.default$", "topic", "print")]
    [InlineData("/", "^[p]rint", "topic", "print")]
    [InlineData("prod", "^amq.(top|fan)", "exchange", "prod.amq.fan*")]
    public void A_permission_reaches_no_other_vhost_or_limited_exchange(
        string host, string write, string type, string expected)
    {
        SetupFile file = SetupFile.Parse("f", $$"""
            {
              "vhosts": [{ "name": "prod" }], "queues": [{ "name": "print" }],
              "permissions": [{ "user": "u", "vhost": "{{host}}", "configure": "", "write": "{{write}}", "read": "" }],
              "topic_permissions": [{ "user": "u", "vhost": "prod", "exchange": "amq.topic", "write": "^a" }]
            }
            """);

        Resource acl = Assert.Single(file.Declared(ResourceKinds.Acls).Values, each => each[type] is not null);
        Assert.Equal(expected, acl[type] + (acl["prefixed"] is null ? "" : "*"));
    }
}
