using Broker.Cli.Tests.Contracts;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.RabbitMq;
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
        string notes = string.Join('\n', file.Import!.Omissions.In(SetupScope.Everything).Select(each => each.Text));
        string[] omitted =
            ["password", "tags", "shovel", "ha-mode", "stream", "'reply'", "x-delayed-message", "binding to 'history'"];
        Assert.All(omitted, text => Assert.Contains(text, notes));
        Assert.DoesNotContain("secret-", notes);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("\"partial_export\": true,", true)]
    public void A_partial_export_prunes_nothing(string mark, bool isPartial)
    {
        SetupFile file = SetupFile.Parse(
            "definitions.json", $$"""{ "rabbit_version": "4.1.0", {{mark}} "vhosts": [{ "name": "shop" }] }""");

        Assert.Equal(isPartial, file.Rules.IsPartialExport);
        Assert.Empty(file.Import!.Omissions.In(SetupScope.Everything));
    }

    [Fact]
    public void The_policy_that_a_queue_of_this_broker_was_declared_with_is_kept()
    {
        SetupFile file = SetupFile.Parse("definitions.json", """
            { "rabbit_version": "4.1.0", "vhosts": [{ "name": "/" }], "queues": [
              { "name": "q", "vhost": "/", "durable": true, "queue_policy": { "x-max-length": 5 } }] }
            """);

        Assert.Equal("""{"x-max-length":5}""", file.Declared(ResourceKinds.DeclaredQueues)["q"]["policy"]);
    }

    [Theory]
    [InlineData("3.13.7", "", true)]
    [InlineData("3.13.7", ", \"x-delivery-limit\": 5", false)]
    [InlineData("4.1.0", "", false)]
    public void A_quorum_queue_of_RabbitMQ_3_would_get_a_delivery_limit(string version, string limit, bool isReported)
    {
        SetupFile file = SetupFile.Parse("definitions.json", $$"""
            { "rabbit_version": "{{version}}", "vhosts": [{ "name": "/" }], "queues": [
              { "name": "q", "vhost": "/", "durable": true, "arguments": { "x-queue-type": "quorum"{{limit}} } }] }
            """);

        Assert.Equal(
            isReported,
            file.Import!.Omissions.In(SetupScope.Everything).Any(each => each.Text.Contains("unlimited redeliveries")));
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
    [InlineData("prod", ".*", "exchanges/prod/amq.direct exchanges/prod/amq.fanout exchanges/prod/amq.headers "
        + "exchanges/prod/amq.match queues/prod/*")]
    [InlineData("/", ".*", "exchanges/%2F/* queues/%2F/*")]
    [InlineData("/", "^(pr|a%$)", "exchanges/%2F/a%25 exchanges/%2F/pr* queues/%2F/a%25 queues/%2F/pr*")]
    [InlineData("/", @"^amq\.default$", "exchanges/%2F/amq.default queues/%2F/*")]
    [InlineData("/", "^[p]rint", "queues/%2F/print")]
    [InlineData("prod", @"^amq\.(top|fan)", "exchanges/prod/amq.fan* queues/prod/amq.fan* queues/prod/amq.top*")]
    public void A_permission_names_its_vhost_and_no_limited_exchange(string host, string write, string expected)
    {
        SetupFile file = SetupFile.Parse("f", $$"""
            {
              "vhosts": [{ "name": "prod" }], "queues": [{ "name": "print" }],
              "permissions": [{ "user": "u", "vhost": "{{host}}", "configure": "", "read": "",
                "write": "{{write.Replace(@"\", @"\\")}}" }],
              "topic_permissions": [{ "user": "u", "vhost": "prod", "exchange": "amq.topic", "write": "^a" }]
            }
            """);

        IEnumerable<string> names = file.Declared(ResourceKinds.Acls).Values
            .Select(acl => acl["topic"]!["amqp:".Length..] + (acl["prefixed"] is null ? "" : "*"));
        Assert.Equal(expected, string.Join(' ', names.Order(StringComparer.Ordinal)));
    }

    [Theory]
    [InlineData("'queues': [{'name': 'q', 'arguments': {'x-queue-type': 'stream'}}]", "queues")]
    [InlineData("'queues': [{'name': 'q', 'arguments': {'x-message-deduplication': true}}]", "queues")]
    [InlineData("'queues': [{'name': 'q', 'durable': false, 'auto_delete': true}]", "")]
    [InlineData("'vhosts': [{'name': '/', 'default_queue_type': 'stream'}], 'queues': [{'name': 'q'}]",
        "vhosts queues")]
    [InlineData("'vhosts': [{'name': '/', 'limits': {'max-queues': 1}}]", "")]
    [InlineData("'exchanges': [{'name': 'x', 'type': 'x-random'}]", "exchanges")]
    [InlineData("'exchanges': [{'name': 'amq.rabbitmq.log', 'type': 'topic'}]", "")]
    [InlineData("'parameters': [{'name': 's', 'component': 'shovel'}]", "parameters")]
    [InlineData("'parameters': [{'name': 'limits', 'component': 'vhost-limits'}]", "")]
    [InlineData("'bindings': [{'source': 'x', 'destination': 'amq.topic', 'destination_type': 'exchange'}]",
        "bindings")]
    [InlineData("'bindings': [{'source': 'x', 'destination': 'exclusive', 'destination_type': 'queue'}]", "")]
    [InlineData("'policies': [{'name': 'p', 'pattern': '', 'definition': {'federation-upstream': 'a'}}]", "policies")]
    [InlineData("'policies': [{'name': 'p', 'pattern': '', 'definition': {'ha-mode': 'all'}}]", "")]
    [InlineData("'policies': [{'name': 'p', 'pattern': '(?>a)', 'definition': {'delivery-limit': -1}}]", "policies")]
    [InlineData("'policies': [{'name': 'p', 'pattern': '(?>a)', 'definition': {'expires': 5}}]", "")]
    [InlineData("'policies': [{'name': 'p', 'pattern': '(?>a)', 'priority': 1, 'definition': {'expires': 5}}, "
        + "{'name': 'all', 'pattern': '', 'definition': {'expires': 1}}]", "policies")]
    public void An_omission_that_could_lose_messages_is_a_loss(string sections, string expected)
    {
        string text = $"{{'rabbit_version': '4.2.5', {sections}}}".Replace('\'', '"');

        Omissions omissions = SetupFile.Parse("f", text).Import!.Omissions;

        string?[] losses = [.. omissions.In(SetupScope.Everything).Select(each => each.LossName)];
        Assert.NotEmpty(losses);
        Assert.Equal(expected, string.Join(' ', losses.OfType<string>()).Replace("rabbitmq/", ""));
        Assert.All(omissions.In(new(["other."], [])), each => Assert.Null(each.LossName));
    }
}
