using System.Text;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;

namespace Broker.Testing.Tests.Frameworks;

/// <summary>It needs Docker, so it is only compiled. The image's tests run its script with runc.</summary>
internal static class TestcontainersRecipe
{
    public static async Task<(string BootstrapServers, Uri Amqp)> StartAsync(CancellationToken token)
    {
        // <snippet>
        const string Script = """
            until read -r address </var/lib/broker/address; do sleep 0.1; done 2>/dev/null
            exec broker dev --bind 0.0.0.0 --data /var/lib/broker/data --advertise "$address"
            """;
        int[] kafka = [9092, 9093, 9094];
        await using IContainer container = new ContainerBuilder("broker:2.0.0")
            .WithEntrypoint("sh", "-c").WithCommand(Script.ReplaceLineEndings("\n"))
            .WithPortBinding(9092, true).WithPortBinding(9093, true).WithPortBinding(9094, true)
            .WithPortBinding(5672, true)
            .WithStartupCallback((started, cancellation) =>
            {
                string ports = string.Join(',', kafka.Select(port => started.GetMappedPublicPort(port)));
                byte[] address = Encoding.UTF8.GetBytes($"{started.Hostname}:{ports}\n");
                return started.CopyAsync(address, "/var/lib/broker/address", ct: cancellation);
            })
            .WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged("Ctrl-C"))
            .Build();
        await container.StartAsync(token);

        string bootstrapServers = $"{container.Hostname}:{container.GetMappedPublicPort(9092)}";
        var amqp = new Uri($"amqp://{container.Hostname}:{container.GetMappedPublicPort(5672)}");
        // </snippet>
        return (bootstrapServers, amqp);
    }
}
