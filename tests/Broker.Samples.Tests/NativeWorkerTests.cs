using System.Diagnostics;
using Broker.Client;
using Broker.Testing;
using Tiers;
using Xunit;

namespace Broker.Samples.Tests;

[Trait("Tier", "Full")]
public sealed class NativeWorkerTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("broker-native-worker-");

    [Fact]
    public async Task It_compiles_without_warnings_and_binds_every_kind_of_option()
    {
        using CancellationTokenSource deadline = new(TimeSpan.FromMinutes(15));
        CancellationToken token = deadline.Token;
        Requires.That((Requires.Find("clang") ?? Requires.Find("gcc")) is not null, "clang or gcc, to link");
        string[] publish =
        [
            "publish", Requires.InRepository("docs/samples/NativeWorker")!, "-p:NativeWorker=true", "-warnaserror",
            "-p:RunAnalyzers=false", "--disable-build-servers", "--artifacts-path", $"{_folder}/a", "-o", $"{_folder}",
            "-p:NuGetAudit=false", // Its warnings are not about this code.
        ];
        using var build = Process.Start(new ProcessStartInfo("dotnet", publish) { RedirectStandardOutput = true })!;
        string output = await build.StandardOutput.ReadToEndAsync(token);
        await build.WaitForExitAsync(token);
        Assert.True(build.ExitCode == 0, output);
        Assert.Equal(0, SelfTailCalls.Command.Run($"{_folder}/NativeWorker", TextWriter.Null));

        deadline.CancelAfter(TimeSpan.FromMinutes(1));
        await using TestCluster cluster = await TestCluster.StartSecureAsync(token: token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        foreach (string topic in (string[])["orders", "paid", "dead"])
            await cluster.CreateTopicAsync(topic, 1, token);
        await using var producer = client.CreateProducer<string, string>();
        const string Valid = """{"id":"a","cents":5}""";
        await producer.SendBatchAsync([new("orders", "a", Valid), new("orders", "b", "{}")], token);
        ClientOptions login = cluster.ClientOptions;
        string[] settings =
        [
            $"BootstrapServers:0={login.BootstrapServers[0]}", $"Tls:CaFile={login.Tls!.CaFile}",
            $"Sasl:Mechanism={login.Sasl!.Mechanism}", $"Sasl:Username={login.Sasl.Username}",
            $"Sasl:Password={login.Sasl.Password}", "Producer:Compression=Zstd", "Consumer:OffsetReset=Earliest",
            "Handlers:payments:DeadLetterTopic=dead", "Handlers:payments:CallTimeout=00:01:00",
            "Handlers:payments:RateLimit=99.5", "Handlers:payments:Consumer:MaxBatchRecords=7",
        ];
        using var worker = Process.Start($"{_folder}/NativeWorker", settings.Select(each => $"--Broker:{each}"));
        try
        {
            await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "check" });
            consumer.Subscribe("paid", "dead");
            var results = consumer.ReadAsync(token).Take(2).Select(each => $"{each.Partition.Topic} {each.Value}");
            Assert.Equal(["dead {}", $"paid {Valid}"], await results.Order().ToListAsync(token));
        }
        finally
        {
            worker.Kill();
            await worker.WaitForExitAsync(CancellationToken.None);
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);
}
