using System.Buffers.Binary;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Queues.Consumers;

/// <summary>
/// The lock holders of routed sessions. Each names the broker process that serves its client, so a new leader need not
/// wait for a consumer that has ended with that process.
/// </summary>
internal static class SessionHolders
{
    private const uint Marker = 0x73657373;

    /// <summary>Four bytes of marker, four of the process, and eight of a random id.</summary>
    public static Guid Create(ProcessIncarnation process, Guid random)
    {
        Span<byte> bytes = random.ToByteArray();
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Marker);
        process.Value.ToByteArray().AsSpan(0, 4).CopyTo(bytes[4..]);
        return new Guid(bytes, bigEndian: true);
    }

    /// <summary>False if the member names no process, like those of Kafka clients.</summary>
    public static bool HasEnded(string member, IClusterView cluster) =>
        Guid.TryParse(member, out Guid holder) && holder.ToByteArray(bigEndian: true) is var bytes
        && BinaryPrimitives.ReadUInt32BigEndian(bytes) == Marker
        && !cluster.Image.Brokers.Values.Any(broker => (broker.Id == cluster.Self || cluster.IsAlive(broker.Id))
            && Create(broker.Process, new Guid(bytes)) == holder);
}
