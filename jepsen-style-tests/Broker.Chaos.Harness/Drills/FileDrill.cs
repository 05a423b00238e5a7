using System.CommandLine;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Faults.Processes;

namespace Broker.Chaos.Harness.Drills;

/// <summary><c>scripts/chaos file</c></summary>
internal sealed class FileDrill : DrillCommand
{
    private const string Topic = "file";
    private const int RecordBytes = 1024;

    private readonly Option<int> _records;
    private readonly Option<int> _seconds;
    private readonly Option<bool> _plain = new("--plain") { Description = "Produce without idempotence" };

    public FileDrill()
        : base("file", "Produce a file through kills, a pause and a rolling restart, and read it back byte for byte")
    {
        _records = AddNumber("--records", 1_000_000, "The size of the file, in records of 1 KiB");
        _seconds = AddNumber("--seconds", 120, "The load is throttled to this duration until all faults are injected");
        Options.Add(_plain);
    }

    protected override async Task<string> PlayAsync(ParseResult parsed, string folder, CancellationToken token)
    {
        (int records, int seconds) = (parsed.GetValue(_records), parsed.GetValue(_seconds));
        bool isIdempotent = !parsed.GetValue(_plain);
        string content = Path.Combine(folder, "file");
        WriteFile(content, records);
        await using DrillCluster cluster = NewCluster(folder, token);
        await cluster.StartAsync();
        await cluster.CreateTopicAsync(Topic);
        string mode = $"paced -s {RecordBytes} -r {Math.Max(1, records / seconds)} --deadline {seconds + 240}";
        using BulkLoad load = cluster.StartLoad(Topic, isIdempotent ? $"{mode} -i" : mode, content: content);

        await InjectAsync(new Kill(), 1.5, leader => leader);
        await InjectAsync(new Kill(), 1.5, leader => cluster.Brokers.Nodes.First(node => node != leader));
        await InjectAsync(new Pause(), 3, leader => leader);
        foreach (Node node in cluster.Brokers.Nodes)
            await InjectAsync(new Restart(), 0, _ => node);

        cluster.Say("all faults injected; producing the rest unthrottled");
        await load.UnthrottleAsync();
        cluster.Say(await load.ExpectAsync(records, TimeSpan.FromSeconds(seconds + 300), token));
        await cluster.VerifyAsync(Topic, isIdempotent, content);
        await cluster.CompareReplicasAsync();
        return "the file was read back intact";

        async Task InjectAsync(Fault fault, double lasts, Func<Node, Node> choose)
        {
            await load.WaitForAcksAsync(token);
            if (!load.IsRunning)
                throw new ClusterException($"the load ended before '{fault.Name}'; increase --seconds");
            Node leader = (await cluster.LeadersAsync(Topic))[0];
            Node victim = choose(leader);
            cluster.Say($"{fault.Name}: broker {victim.Id}, {(victim == leader ? "leader" : "follower")} of {Topic}-0");
            await cluster.InjectAsync(fault, [victim], () => Task.Delay(TimeSpan.FromSeconds(lasts), token));
        }
    }

    private static void WriteFile(string path, int records)
    {
        Random source = new(records);
        byte[] record = new byte[RecordBytes];
        using FileStream file = File.Create(path, 1 << 20);
        for (int written = 0; written < records; written++)
        {
            source.NextBytes(record);
            file.Write(record);
        }
    }
}
