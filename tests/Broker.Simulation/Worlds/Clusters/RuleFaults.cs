using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>Injects the faults that the steps of the rules search name.</summary>
/// <param name="time">The operator's clock.</param>
internal sealed class RuleFaults(ClusterWorld world, TimeProvider time)
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc cref="IRuleTransport.InjectAsync"/>
    public async Task<bool> InjectAsync(InjectedFault fault, BrokerSeat victim, TimeSpan duration)
    {
        (bool wasThere, int lives, long index) = (victim.IsThere, victim.Lives, world.Metadata.Last);
        world.Queue.After(1, world.Queue.World, "fault", () => Begin(fault, victim, duration));
        await Task.Delay(duration, time);
        bool hasMetadataChanged = world.Metadata.Last > index;
        world.Network.MendAll();
        world.Metadata.Mend();
        for (long began = time.GetTimestamp(); !world.AllReady(); await Task.Delay(Poll, time))
        {
            if (time.GetElapsedTime(began) > world.Options.Recovery)
                throw new ViolationException("Stuck", $"the brokers are not ready after a {fault} of {victim.Name}");
            world.Queue.After(1, world.Queue.World, "restart", victim.Start);
        }

        return wasThere && fault switch
        {
            InjectedFault.Kill or InjectedFault.Stop => victim.Lives > lives,
            InjectedFault.Lag => hasMetadataChanged,
            _ => true,
        };
    }

    private void Begin(InjectedFault fault, BrokerSeat victim, TimeSpan duration)
    {
        switch (fault)
        {
            case InjectedFault.Kill when world.Queue.Chance(0.5):
                victim.PowerOff();
                break;
            case InjectedFault.Kill:
                victim.Kill();
                break;
            case InjectedFault.Stop:
                victim.Stop();
                break;
            case InjectedFault.Pause:
                victim.Life.PausedUntil = world.Queue.Now + duration.Ticks;
                break;
            case InjectedFault.Lag:
                world.Metadata.Slow(victim.Id);
                break;
            default:
                foreach (BrokerSeat other in world.Seats.Where(each => each != victim))
                {
                    world.Network.Cut(victim.Id, other.Id);
                    world.Network.Cut(other.Id, victim.Id);
                }

                break;
        }
    }
}
