using Broker.Metadata;
using Broker.Model;
using Broker.Server.Recovery;
using Broker.Simulation.Time;
using Broker.Simulation.Worlds.Disasters.Applications;
using Broker.Simulation.Worlds.Sites;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;

namespace Broker.Simulation.Worlds.Disasters;

/// <summary>A majority of the disks is lost, and <c>broker recover</c> continues the cluster from the others.</summary>
internal sealed class RecoverWorld : DisasterWorld
{
    public RecoverWorld(int seed, TextWriter? lines)
        : base(seed, lines) => Site = NewSite("site", firstId: 1, OneOf(3, 3, 4, 5, 5), hasBackups: Queue.Chance(0.5));

    protected override Remains? Strike(bool withholdsPoints)
    {
        SiteMachine[] survivors = ChooseSurvivors();
        SiteMachine[] lost = [.. Site.Hosts.Except(survivors)];
        Note($"the survivors will be {string.Join(',', survivors.Select(host => host.Id))}");
        foreach (SiteMachine host in survivors.Where(_ => Queue.Chance(0.85)))
            Lag(host);
        Array.ForEach(lost, Destroy);
        BackupPoint? point = History.Points.LastOrDefault().Point;
        Site.Network.MendAll();
        RunFor(TimeSpan.FromMilliseconds(Queue.Draw(200, 4000)));

        // From now on, only survivors acknowledge records.
        DateTimeOffset since = Applications.Ledger.Now;
        HashSet<Message> held = Inspect(survivors);
        ClusterImage old = Image;
        bool usesBackup = point is not null && Queue.Chance(0.8);
        NoteLosses(old, survivors, usesBackup);
        Bucket.RefusesPoints = withholdsPoints;
        if (!Recover(survivors, lost, usesBackup))
            return null;

        Array.ForEach(lost, host => host.Replace());
        if (!StartAll(crashes: true) || (HasBackups && !ClaimPrefix()))
            return null;

        // The point of an earlier cluster replaces no surviving log.
        return new(Image.ClusterId, usesBackup && point!.Cluster == old.ClusterId ? [point] : [])
        {
            Survived = message => held.Contains(message) || message.AcknowledgedAt > since,
        };
    }

    /// <summary>Fewer than a majority of the metadata voters, or of a partition's replicas.</summary>
    private SiteMachine[] ChooseSurvivors()
    {
        IEnumerable<BrokerId>[] groups =
        [
            Site.GroupOf(Site.Recovered)!.Voters,
            .. from topic in Image.Topics.Values
               from partition in topic.Partitions
               where partition.Reassignment is null
               select partition.Replicas.AsEnumerable(),
        ];
        while (true)
        {
            SiteMachine[] chosen = [.. Site.Hosts.Where(_ => Queue.Chance(0.4))];
            if (chosen.Length > 0 && groups.Any(all => 2 * chosen.Count(host => all.Contains(host.Id)) <= all.Count()))
                return chosen;
        }
    }

    /// <summary>The other brokers continue without this one for a while.</summary>
    private void Lag(SiteMachine host)
    {
        Cover(DisasterCase.LaggingSurvivor);
        if (Queue.Chance(0.5))
            Stop(host);
        foreach (BrokerId other in Site.Ids.Where(other => other != host.Id))
        {
            Site.Network.Cut(host.Id, other);
            Site.Network.Cut(other, host.Id);
        }

        RunFor(TimeSpan.FromMilliseconds(Queue.Draw(1000, 8000)));
    }

    /// <summary>Returns the committed records on the survivors' disks, and marks those that are in doubt.</summary>
    private HashSet<Message> Inspect(SiteMachine[] survivors)
    {
        HashSet<Message> held = [];
        foreach (Message message in Applications.Ledger.Sent)
        {
            string directory = $"{SiteMachine.Root}/topics/{Applications.IdOf(message.Partition)}";
            bool isDurable = survivors.Any(host => host.Disk.IsDurable(directory, message.Token));
            if (message.WasRetried || message.Cluster.IsEmpty)
                message.IsInDoubt |= isDurable || survivors.Any(host => host.Disk.IsWritten(directory, message.Token));
            else if (isDurable)
                held.Add(message);
        }

        return held;
    }

    private void NoteLosses(ClusterImage image, SiteMachine[] survivors, bool usesBackup)
    {
        if (survivors.Length > 1)
            Cover(DisasterCase.SeveralSurvivors);
        if (!survivors.Any(host => host.Options.MetadataVoters.Any(voter => voter.Id == host.Id)))
            Cover(DisasterCase.NoVoterSurvives);
        if (RunningApplications.Partitions.Any(
            each => !survivors.Any(host => image.FindPartition(Applications.IdOf(each))!.Replicas.Contains(host.Id))))
        {
            Cover(usesBackup ? DisasterCase.PartitionFromBackup : DisasterCase.PartitionRestartsEmpty);
        }

        Applications.Ledger.HasCommits &= usesBackup || image.Topics[InternalTopics.ConsumerOffsets].Partitions.All(
            each => each.Reassignment is null && survivors.Any(host => each.Replicas.Contains(host.Id)));
    }

    /// <summary>Repeats the command, on any survivor, until the survivors have begun the new cluster.</summary>
    private bool Recover(SiteMachine[] survivors, SiteMachine[] lost, bool usesBackup)
    {
        ClusterId old = Site.Recovered;
        BrokerRoll roll = OneOf<BrokerRoll>(
            new() { Lost = [.. lost.Select(host => host.Id)] },
            new() { Survivors = [.. survivors.Select(host => host.Id)] });
        foreach (SiteMachine host in survivors.Where(_ => Queue.Chance(0.5)))
            PlanCrash(host, DisasterCase.BrokerCrashed);

        (Life? command, bool isConfirmed) = (null, false);
        return Repeat("the recovery", () =>
        {
            if (!isConfirmed && command is not { IsAlive: true })
            {
                // An only survivor need not run.
                if (survivors.Length > 1 || roll.Survivors is null)
                    Array.ForEach(survivors, host => host.Start());
                command = StartRecovery(OneOf(survivors), roll, usesBackup, error => isConfirmed = error is null);
            }
            else
            {
                Array.ForEach(survivors, host => host.Start());
            }

            return isConfirmed && Site.Recovered != old;
        });
    }

    private Life StartRecovery(SiteMachine host, BrokerRoll roll, bool usesBackup, Action<string?> ended)
    {
        Life? command = null;
        return command = StartCommand(host, "recover", async (environment, store) =>
        {
            using var recovery = new ClusterRecovery(host.Options, environment)
            {
                Backup = usesBackup ? new RecoveryBackup(new BackupArchive(store)) : null,
                Progress = Note,
            };
            RecoveryProposal plan = await recovery.PlanAsync(roll, default);
            if (Queue.Chance(0.3))
                Queue.After(Site.Faults.Some(OneOf(50, 1000)), Queue.World, "interrupt", Interrupt);
            await recovery.ConfirmAsync(plan, default);
        }, ended);

        void Interrupt()
        {
            if (!command!.IsAlive)
                return;
            Cover(DisasterCase.CommandCrashed);
            (command == host.Life ? host.Kill : (Action)command.End)();
        }
    }

    /// <summary>A survivor that has missed a renewal of the claim cannot prove that the prefix is its own.</summary>
    private bool ClaimPrefix()
    {
        RunFor(TimeSpan.FromSeconds(2));
        string? error = "it has not ended";
        Life command = StartCommand(Site.Hosts[0], "remote-storage claim", async (_, store) =>
        {
            if ((await StoreOwnership.ReadAsync(store, default)).OrThrow()?.Cluster == Image.ClusterId)
                return;
            Cover(DisasterCase.PrefixClaimed);
            (await StoreOwnership.TransferAsync(store, Image.ClusterId, default)).ThrowIfFailed();
        }, result => error = result);
        return Await("the claim of the prefix", () => !command.IsAlive && error is null);
    }
}
