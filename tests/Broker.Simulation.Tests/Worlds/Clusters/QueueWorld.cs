using System.Text;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin;
using Broker.Protocol.Records;
using Broker.Server.Routing;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Clusters;

/// <summary>A new queue in simulated brokers, used through a broker that does not lead its first partition.</summary>
internal sealed class QueueWorld : IDisposable
{
    private const string Name = "jobs";

    /// <param name="configs">Each is KEY=VALUE.</param>
    public QueueWorld(int partitions = 1, params string[] configs)
    {
        Brokers = new RoutedWorld(isTiered: configs.Contains("remote.storage.enable=true"));
        Brokers.Finish(Brokers.Start(Entry, QueueOperations.Create, new CreateQueueRequest(Name)
        {
            Partitions = partitions,
            ReplicationFactor = 3,
            Configs = configs.Select(each => each.Split('=')).ToDictionary(each => each[0], string? (each) => each[1]),
        }));
        Wait(2);
        Queue = Resolve(Name);
        (Entry, _) = Brokers.FollowersOf(Queue);
    }

    public RoutedWorld Brokers { get; }

    public Destination Queue { get; }

    public BrokerId Entry { get; } = new(1);

    public static string? HeaderOf(IncomingRecord record, string name)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, name))
                return Encoding.UTF8.GetString(header.Value);
        }

        return null;
    }

    public void Wait(double seconds) => Brokers.World.RunFor(TimeSpan.FromSeconds(seconds));

    public ICallerSession Open(LockLifetime locks = LockLifetime.Session) => Brokers.Open(Entry, locks);

    public void Send(params IEnumerable<string> jobs) => Assert.Null(TrySend(jobs));

    /// <param name="jobs">Each is "VALUE HEADER=TEXT ...". The value's first letter is the key.</param>
    public RouteError? TrySend(params IEnumerable<string> jobs)
    {
        OutgoingRecord[] records =
        [
            .. jobs.Select(job => job.Split(' ')).Select((words, i) => Records(words[0])[0] with
            {
                Key = Encoding.UTF8.GetBytes(words[0][..1]),
                Partition = i % Queue.Partitions,
                Headers =
                [
                    .. from word in words[1..]
                       let pair = word.Split('=')
                       select new KeyValuePair<string, byte[]?>(pair[0], Encoding.UTF8.GetBytes(pair[1])),
                ],
            }),
        ];
        return Brokers.Run(Entry, () => Open().ProduceAsync(Queue, records))[^1].Error;
    }

    public FetchResult Receive(ICallerSession session, int count = 1000, int seconds = 0, string? selector = null)
    {
        var options = new FetchOptions(count, TimeSpan.FromSeconds(seconds)) { Selector = selector };
        return Brokers.Run(Entry, () => session.ReceiveAsync(Queue, Name, options, CancellationToken.None));
    }

    public void Settle(ICallerSession session, Settlement settlement, params Receipt[] receipts) =>
        Assert.All(Brokers.Run(Entry, () => session.SettleAsync(Name, receipts, settlement)), Assert.Null);

    /// <summary>Accepts all that a new worker can get. Returns the values, with a bar between pages.</summary>
    public string Drain(string? selector = null, int seconds = 0)
    {
        ICallerSession worker = Open(LockLifetime.Timed);
        List<string> pages = [];
        while (Receive(worker, 1000, seconds, selector) is var page && Values(page) is [_, ..] values)
        {
            pages.Add(string.Join(' ', values));
            Settle(worker, Settlement.Accept, Receipts(page));
        }

        return string.Join('|', pages);
    }

    public bool Warns(string kind) =>
        Brokers.World.Seat(Brokers.LeaderOf(Queue)).Node!.Host!.Health.Current().Any(each => each.Kind == kind);

    public List<IncomingRecord> DeadLetters() => Brokers.ReadAll(Entry, Resolve($"{Name}.dlq"));

    public void EndLeader(bool isPlanned) => Brokers.EndLeader(Queue, isPlanned);

    public void Dispose() => Brokers.Dispose();

    public Destination Resolve(string name) =>
        Brokers.Run(Entry, async () => await Open().ResolveAsync(name, AclOperation.Read)).Value!;
}
