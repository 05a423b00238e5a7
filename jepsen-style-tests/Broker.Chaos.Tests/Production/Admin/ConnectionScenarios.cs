using Broker.Chaos.Clients;
using Broker.Chaos.Harness.Production;
using Broker.Client;
using Broker.Protocol.Admin.Connections;
using RabbitMQ.Client;
using Xunit;
using static Broker.Chaos.Harness.Production.Grant;
using static Broker.Chaos.Tests.Production.Admin.AdminScenario;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Tests.Production.Admin;

internal static class ConnectionScenarios
{
    /// <summary>Closes RabbitMQ's client, which is connected over TLS.</summary>
    public static async Task ConnectionsAsync(AdminScenario run)
    {
        ClientOptions user = await run.Profile.AddUserAsync(run.Name, [], Token);
        Func<string, Task>[] ways =
        [
            id => run.CliAsync($"connection close {id}", Cluster(Alter)),
            id => run.HttpAsync($"DELETE connections/{id}", null, Cluster(Alter)),
            id => run.RunAsync(ConnectionOperations.Close, new(id), Cluster(Alter)),
        ];
        foreach (Func<string, Task> close in ways)
        {
            await using SingleChannel client = new(run.Profile.Cluster.Nodes[0].Addresses.Amqp, user);
            IChannel channel = await client.OpenAsync(true, Token);
            ConnectionPage page = await run.RunAsync(ConnectionOperations.List, new(User: run.Name), Cluster(Describe));

            await close(Assert.Single(page.Items).Id);

            await ExpectAsync("320", () => Task.FromResult($"{channel.CloseReason?.ReplyCode}"));
        }

        Assert.Contains("User:", await run.CliAsync("connection list --protocol kafka", Cluster(Describe)));
    }
}
