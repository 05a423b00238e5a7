using Broker.Chaos.Harness.Production;
using Broker.Protocol.Admin.Exchanges;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class RedriveScenarios
{
    /// <summary>The queue q of a virtual host dead-letters through amq.fanout to the queue parked.</summary>
    public static async Task ExchangeRedriveAsync(AdminScenario run)
    {
        string host = run.Name;
        string definitions = $$"""
            {
              "original_vhost_name": "{{host}}",
              "queues": [
                { "name": "q", "durable": true, "arguments": { "x-dead-letter-exchange": "amq.fanout" } },
                { "name": "parked", "durable": true }
              ],
              "bindings": [{ "source": "amq.fanout", "destination": "parked", "destination_type": "queue" }]
            }
            """;
        await (run with { Input = definitions }).CliAsync(
            "apply - --yes", Cluster(Alter), Exchange($"{host}.*", Create, Read, Write),
            Topic($"{host}.*", Create, Read, Write), Group($"{host}.*", AlterConfigs, Read));
        await run.RunAsync(
            ExchangeOperations.Publish, new("", "q", host), Exchange($"{host}.*", Write), Topic($"{host}.q", Write));
        await run.CliAsync($"queue consume q --vhost {host} -n 1 --ack reject", ToReceive("q"));
        await ExpectBacklogsAsync(0, 1);

        Assert.Contains(
            "1 record redriven",
            await run.CliAsync($"queue redrive q --vhost {host}", [.. ToReceive("parked"), Topic($"{host}.q", Write)]));
        await ExpectBacklogsAsync(1, 0);

        Grant[] ToReceive(string queue) => [Topic($"{host}.{queue}", Read), Group($"{host}.{queue}", Read)];

        Task ExpectBacklogsAsync(long inQueue, long parked) => Task.WhenAll(
            QueueScenarios.ExpectBacklogAsync(run with { Name = $"{host}.q" }, inQueue),
            QueueScenarios.ExpectBacklogAsync(run with { Name = $"{host}.parked" }, parked));
    }
}
