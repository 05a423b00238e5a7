using System.Text.Json.Nodes;
using Broker.Chaos.Clients;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using RabbitMQ.Client.Exceptions;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

/// <summary>Each scenario has a virtual host of its name, in which the exchange x routes to the queue q.</summary>
internal static class ExchangeScenarios
{
    public static async Task ExchangesByCliAsync(AdminScenario run)
    {
        string host = run.Name;
        await run.CliAsync($"vhost create {host}", Cluster(Alter));
        await run.CliAsync($"exchange create x --vhost {host}", OnExchange(run, Create));
        await run.CliAsync($"queue declare q --vhost {host}", ToDeclareQueue(run));
        await run.CliAsync($"exchange bind x --queue q --vhost {host}", ToBind(run));
        Assert.Equal((1, 1, 1, 1), await CountAsync(run));
        Assert.Contains("to 1 dest", await run.CliAsync($"exchange publish x --vhost {host}", OnExchange(run, Write)));
        await run.CliAsync($"exchange unbind x --queue q --vhost {host}", ToBind(run));
        await run.CliAsync($"exchange delete x --vhost {host}", OnExchange(run, Delete));
        await run.CliAsync($"queue delete q --vhost {host} --force", ToDeleteQueue(run));
        await run.CliAsync($"vhost delete {host}", Cluster(Alter));
        Assert.Equal((0, 0, 0, 0), await CountAsync(run));
    }

    public static async Task ExchangesByHttpAsync(AdminScenario run)
    {
        string virtualHost = run.Name;
        var binding = new { source = "x", destination = "q", virtualHost };
        await run.HttpAsync("POST vhosts", new { name = virtualHost }, Cluster(Alter));
        await run.HttpAsync("POST exchanges", new { name = "x", type = "topic", virtualHost }, OnExchange(run, Create));
        await run.HttpAsync("POST declared-queues", new { name = "q", virtualHost }, ToDeclareQueue(run));
        await run.HttpAsync("POST bindings", binding, ToBind(run));
        Assert.Equal((1, 1, 1, 1), await CountAsync(run));
        var message = new { exchange = "x", virtualHost, body = "a" };
        JsonNode route = await run.HttpAsync("POST exchanges/publish", message, OnExchange(run, Write));
        Assert.Equal(1, (int)route["count"]!);
        await run.HttpAsync("POST bindings/delete", binding, ToBind(run));
        await run.HttpAsync($"DELETE exchanges/x?virtualHost={virtualHost}", null, OnExchange(run, Delete));
        await run.HttpAsync($"DELETE declared-queues/q?virtualHost={virtualHost}&force=true", null, ToDeleteQueue(run));
        await run.HttpAsync($"DELETE vhosts/{virtualHost}", null, Cluster(Alter));
        Assert.Equal((0, 0, 0, 0), await CountAsync(run));
    }

    public static async Task ExchangesByOperationAsync(AdminScenario run)
    {
        string host = run.Name;
        BindingDefinition binding = new("x", "q", VirtualHost: host);
        await run.RunAsync(ExchangeOperations.DeclareHost, new(new(host), false), Cluster(Alter));
        await run.RunAsync(ExchangeOperations.Declare, new(new("x", "fanout", host), false), OnExchange(run, Create));
        await run.RunAsync(ExchangeOperations.DeclareQueue, new(new("q", host), false), ToDeclareQueue(run));
        await run.RunAsync(ExchangeOperations.Bind, new(binding), ToBind(run));
        Assert.Equal((1, 1, 1, 1), await CountAsync(run));
        foreach (var operation in new[] { ExchangeOperations.Route, ExchangeOperations.Publish })
            Assert.Equal(1, (await run.RunAsync(operation, new("x", "", host), OnExchange(run, Write))).Count);
        await run.RunAsync(ExchangeOperations.Unbind, binding, ToBind(run));
        await run.RunAsync(ExchangeOperations.Delete, new("x", host), OnExchange(run, Delete));
        await run.RunAsync(ExchangeOperations.DeleteQueue, new("q", host, Force: true), ToDeleteQueue(run));
        await run.RunAsync(ExchangeOperations.DeleteHost, new(host), Cluster(Alter));
        Assert.Equal((0, 0, 0, 0), await CountAsync(run));
    }

    /// <summary>RabbitMQ's client over TLS, with the policy and the permissions of an imported file.</summary>
    public static async Task RabbitClientsAsync(AdminScenario run)
    {
        string host = run.Name;
        await run.Root.Admin.CreateTopicAsync(host, new() { Partitions = Partitions }, Token);
        await (run with { Input = DefinitionsOf(host) }).CliAsync(
            "apply - --yes", Cluster(Alter), Exchange($"{host}.*", Create, Read, Write),
            Topic($"{host}.*", Create, Read, Write), Group($"{host}.*", AlterConfigs, Read));
        await run.CliAsync(
            $"exchange bind amq.fanout --topic {host} --vhost {host}", Exchange($"{host}.*", Read), Topic(host, Write));

        HostAndPort[] brokers = [.. run.Profile.Cluster.Nodes.Where(at => at.IsRunning).Select(n => n.Addresses.Amqp)];
        ClientOptions user = await run.Profile.AddUserAsync($"{host}-sender", [], Token);
        await using SingleChannel first = new(brokers[0], user, host);
        await using SingleChannel second =
            new(brokers[1], await run.Profile.AddUserAsync($"{host}-worker", [], Token), host);
        (IChannel sender, IChannel worker) = (await first.OpenAsync(true, Token), await second.OpenAsync(true, Token));
        await worker.QueueDeclareAsync("q", durable: true, false, false, cancellationToken: Token);
        string temporary = (await worker.QueueDeclareAsync(cancellationToken: Token)).QueueName;
        await worker.QueueBindAsync(temporary, "x", "", cancellationToken: Token);

        await sender.BasicPublishAsync("x", "", mandatory: true, "job"u8.ToArray(), Token);
        foreach (string queue in (string[])[temporary, "q"])
        {
            BasicGetResult? job = null;
            await ExpectAsync(true, async () => (job = await worker.BasicGetAsync(queue, false, Token)) is not null);
            Assert.Equal("job"u8.ToArray(), job!.Body.ToArray());
            await worker.BasicRejectAsync(job.DeliveryTag, requeue: false, Token);
        }

        await ExpectAsync(1, () => run.SumOffsetsAsync(host, StartPosition.Latest));
        var preferred = new TaskCompletionSource();
        AsyncEventingBasicConsumer consumer = new(worker);
        consumer.ReceivedAsync += (_, _) => Task.FromResult(preferred.TrySetResult());
        await worker.BasicConsumeAsync(
            "q", autoAck: true, "preferred", new Dictionary<string, object?> { ["x-priority"] = 5 }, consumer, Token);
        await sender.BasicPublishAsync("x", "", mandatory: true, "next"u8.ToArray(), Token);
        await ExpectAsync(true, () => Task.FromResult(preferred.Task.IsCompleted));
        var denial =
            await Assert.ThrowsAnyAsync<OperationInterruptedException>(() => sender.BasicGetAsync("q", true, Token));
        Assert.Equal(403, denial.ShutdownReason!.ReplyCode);
        await using SingleChannel stranger = new(brokers[0], user with { Sasl = user.Sasl! with { Password = "no" } });
        var refusal = await Assert.ThrowsAsync<BrokerUnreachableException>(() => stranger.OpenAsync(true, Token));
        Assert.IsType<AuthenticationFailureException>(refusal.InnerException);
        await worker.QueueDeleteAsync("q", cancellationToken: Token);
    }

    private static string DefinitionsOf(string host) => $$"""
        {
          "original_vhost_name": "{{host}}",
          "exchanges": [{ "name": "x", "type": "fanout" }],
          "queues": [{ "name": "q", "durable": true }],
          "bindings": [{ "source": "x", "destination": "q", "destination_type": "queue" }],
          "policies": [{ "name": "p", "pattern": "^q", "definition": { "dead-letter-exchange": "amq.fanout" } }],
          "permissions": [
            { "user": "{{host}}-sender", "configure": "", "write": "^x$", "read": "^$" },
            { "user": "{{host}}-worker", "configure": "^q", "write": "", "read": "^(q|x)$" }
          ]
        }
        """;

    private static Grant OnExchange(AdminScenario run, AclOperation operation) => Exchange($"{run.Name}.x", operation);

    private static Grant[] ToDeclareQueue(AdminScenario run) =>
        [Topic($"{run.Name}.q", Create), Group($"{run.Name}.q", AlterConfigs)];

    private static Grant[] ToDeleteQueue(AdminScenario run) =>
        [Topic($"{run.Name}.q", Delete), Group($"{run.Name}.q", Delete, AlterConfigs)];

    private static Grant[] ToBind(AdminScenario run) => [OnExchange(run, Read), Topic($"{run.Name}.q", Write)];

    private static async Task<(int Hosts, int Exchanges, int Queues, int Bindings)> CountAsync(AdminScenario run)
    {
        TopologyDefinitions all = await run.RunAsync(
            ExchangeOperations.List, new(), Exchange($"{run.Name}.*", Describe), Topic($"{run.Name}.q", Describe));
        return (all.VirtualHosts.Count(each => each.Name == run.Name), all.Exchanges.Count(each => !each.IsBuiltIn),
            all.Queues.Count, all.Bindings.Count);
    }
}
