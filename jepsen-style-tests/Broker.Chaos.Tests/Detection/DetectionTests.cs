using System.Collections.Concurrent;
using Broker.Chaos.Harness;
using Broker.Chaos.Harness.Detection;
using Xunit;

namespace Broker.Chaos.Tests.Detection;

[Trait("Tier", "Full")]
public sealed class DetectionTests
{
    /// <summary>A trial mostly waits, so several run at once.</summary>
    private const int TrialsPerBatch = 4;

    public static TheoryData<int> Batches => [.. SampleService.All.Chunk(TrialsPerBatch).Select((_, index) => index)];

    [Theory]
    [MemberData(nameof(Batches))]
    public async Task The_default_run_finds_each_bug_of_the_sample_and_passes_its_correct_versions(int batch)
    {
        Requires.Success("python3-confluent-kafka", "/usr/bin/python3", "-c", "import confluent_kafka");
        Requires.Success(
            "psycopg2, celery and avro", "/usr/bin/python3", "-c", "import psycopg2, celery, avro");
        Requires.Success("curl", "curl", "--version");

        // xunit sets it to a value that Celery refuses.
        Environment.SetEnvironmentVariable("NO_COLOR", null);
        Requires.Success("PostgreSQL", Path.Combine(Tree.Root, "scripts", "with-postgres"), "true");
        string folder = Directory.CreateTempSubdirectory("chaos-detection-").FullName;
        CancellationToken token = TestContext.Current.CancellationToken;
        ConcurrentBag<string> failures = [];
        await Parallel.ForEachAsync(
            SampleService.All.Chunk(TrialsPerBatch).ElementAt(batch),
            new ParallelOptions { MaxDegreeOfParallelism = TrialsPerBatch, CancellationToken = token },
            async (service, stop) =>
            {
                Trial trial = await service.TryAsync(1, folder, [], stop);
                if (!trial.IsRight)
                    failures.Add($"{service.Name} after {trial.Time.TotalSeconds:0.0} s: {trial.Details}");
            });

        Assert.True(failures.IsEmpty, string.Join('\n', [$"The reports are kept in {folder}.", .. failures]));
        Directory.Delete(folder, recursive: true);
    }
}
