using Broker.Model;
using Broker.Server.Groups.Consumer;

namespace Broker.Server.Groups.Streams;

/// <summary>
/// Assigns tasks so that the members' numbers of active tasks differ by at most one, and no process has two copies of a
/// task. Within these rules, a task stays with its member, or else goes to a process that has its state.
/// </summary>
internal sealed class StickyAssignor
{
    public const string Name = "sticky";

    private readonly Instance[] _instances;
    private readonly Worker[] _workers;
    private readonly ILookup<PartitionId, Worker> _previous;
    private readonly Dictionary<PartitionId, Instance> _owners = [];

    private StickyAssignor(IEnumerable<ConsumerMember> members)
    {
        _instances = [.. members.GroupBy(member => member.Subscription.Process?.Id, (_, own) => new Instance(own))];
        _workers = [.. _instances.SelectMany(instance => instance.Workers)];
        _previous = _workers.SelectMany(worker => worker.Member.Target, (worker, task) => (worker, task))
            .ToLookup(each => each.task, each => each.worker);
    }

    /// <param name="group">A streams group with members. While it is not ready, they get no tasks.</param>
    public static IEnumerable<(ConsumerMember Member, PartitionSet Target)> Assign(ConsumerGroup group)
    {
        var assignor = new StickyAssignor(group.Members.Values);
        TopologyLayout layout = group.Layout!;
        if (layout.Problem is null)
        {
            PartitionId[] stateful = TasksOf(isStateful: true);
            assignor.AssignActive([.. stateful, .. TasksOf(isStateful: false)]);
            assignor.AssignStandby(stateful, Math.Min(group.Streams.StandbyReplicas, assignor._instances.Length - 1));
        }

        return assignor._workers.Select(worker => (worker.Member, PartitionSet.Of(worker.Tasks)));

        PartitionId[] TasksOf(bool isStateful) =>
        [
            .. group.Topology!.Subtopologies.Where(part => (part.Changelogs.Length > 0) == isStateful).SelectMany(
                part => Enumerable.Range(0, layout.TaskCountOf(part)), (part, i) => new PartitionId(part.Key, i)),
        ];
    }

    private void AssignActive(PartitionId[] tasks)
    {
        // Each member gets the quota, and some get one more. A process gets only its share of those extra tasks.
        (int quota, int extras) = Math.DivRem(tasks.Length, _workers.Length);
        foreach (Instance instance in _instances)
            instance.Extras = (int)Math.Ceiling((double)extras * instance.Workers.Length / _workers.Length);

        // In this order, a member that has too many tasks gives up some of every subtopology.
        Place(tasks.OrderBy(task => task.Index), task => _previous[task]);
        Place(tasks, task => _previous[task].SelectMany(worker => worker.Instance.Workers));
        Place(tasks, task => _previous[TaskIds.Standby(task)]);
        Place(tasks, task => _previous[TaskIds.Standby(task)].SelectMany(worker => worker.Instance.Workers));
        Place(tasks, _ => _workers);

        void Place(IEnumerable<PartitionId> order, Func<PartitionId, IEnumerable<Worker>> candidates)
        {
            foreach (PartitionId task in order.Where(task => !_owners.ContainsKey(task)))
            {
                if (candidates(task).Where(HasCapacity).MinBy(each => each.Load) is not { } worker)
                    continue;
                if (worker.Tasks.Count == quota)
                    (extras, worker.Instance.Extras) = (extras - 1, worker.Instance.Extras - 1);
                worker.Add(task);
                _owners.Add(task, worker.Instance);
            }
        }

        bool HasCapacity(Worker worker) => worker.Tasks.Count < quota
            || (worker.Tasks.Count == quota && extras > 0 && worker.Instance.Extras > 0);
    }

    private void AssignStandby(PartitionId[] tasks, int replicas)
    {
        List<PartitionId> open = [.. Enumerable.Repeat(tasks, replicas).SelectMany(copy => copy)];
        double quota = (double)(_workers.Sum(worker => worker.Tasks.Count) + open.Count) / _workers.Length;
        Place(task => _previous[TaskIds.Standby(task)], quota);
        Place(task => _previous[task], quota);
        Place(task => _previous[TaskIds.Standby(task)].Concat(_previous[task]).SelectMany(Peers), quota);
        Place(_ => _workers, quota);
        Place(_ => _workers, double.MaxValue);

        static Worker[] Peers(Worker worker) => worker.Instance.Workers;

        void Place(Func<PartitionId, IEnumerable<Worker>> candidates, double limit) => open.RemoveAll(task =>
        {
            // When a process fails, its tasks spread over all others, so its standbys must do the same.
            Dictionary<Instance, double> backups = _owners[task].Backups;
            Worker? worker = candidates(task)
                .Where(each => each.Tasks.Count < limit && !each.Instance.Copies.Contains(task))
                .MinBy(each => (backups.GetValueOrDefault(each.Instance), each.Load));
            if (worker is null)
                return false;
            backups[worker.Instance] = backups.GetValueOrDefault(worker.Instance) + (1.0 / Peers(worker).Length);
            worker.Add(TaskIds.Standby(task));
            return true;
        });
    }

    private sealed class Instance
    {
        public Instance(IEnumerable<ConsumerMember> members) =>
            Workers = [.. members.Select(member => new Worker(member, this))];

        public Worker[] Workers { get; }

        /// <summary>Its tasks in either role, by their active ids.</summary>
        public HashSet<PartitionId> Copies { get; } = [];

        /// <summary>The standbys of its active tasks that each other process has, per thread there.</summary>
        public Dictionary<Instance, double> Backups { get; } = [];

        public int Extras { get; set; }
    }

    private sealed class Worker(ConsumerMember member, Instance instance)
    {
        public ConsumerMember Member => member;

        public Instance Instance => instance;

        public List<PartitionId> Tasks { get; } = [];

        public (double OfProcess, int Own) Load =>
            ((double)instance.Copies.Count / instance.Workers.Length, Tasks.Count);

        public void Add(PartitionId task)
        {
            Tasks.Add(task);
            instance.Copies.Add(TaskIds.Active(task));
        }
    }
}
