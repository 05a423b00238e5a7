using System.Buffers;
using Broker.Model;
using MessagePack;

namespace Broker.Replication;

/// <summary>
/// The first frame in each direction: the sender's identity, the lane and the peer protocol versions. The
/// bytes of an <see cref="IPeerHistory"/> follow those fields.
/// </summary>
internal static class Handshake
{
    /// <summary>Handshake frames are small, so a longer first frame belongs to another protocol.</summary>
    public const int MaxLength = 4096;

    private const string Magic = "broker-peer";
    private const int HelloFields = 6;
    private const int WelcomeFields = 4;

    /// <summary>The dialer's first frame. <paramref name="Target"/> is the expected broker, or none for any.</summary>
    public readonly record struct Hello(
        PeerIdentity From, BrokerId Target, PeerLane Lane, int Oldest, int Newest, byte[]? History = null);

    /// <summary>The listener's response. A null refusal accepts the connection.</summary>
    /// <param name="Version">The lower one of the two sides' newest versions, also in a refusal.</param>
    /// <param name="Reason">A further field of some refusals, which the first version lacks.</param>
    public readonly record struct Welcome(
        PeerIdentity From, int Version, string? Refusal, RefusalReason? Reason = null, byte[]? History = null);

    public static byte[] WriteHello(in Hello hello)
    {
        var header = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(header);
        writer.WriteArrayHeader(HelloFields);
        writer.Write(Magic);
        WriteIdentity(ref writer, hello.From);
        writer.Write(hello.Target.Value);
        writer.Write((int)hello.Lane);
        writer.Write(hello.Oldest);
        writer.Write(hello.Newest);
        writer.WriteRaw(hello.History.AsSpan());
        writer.Flush();
        return header.WrittenSpan.ToArray();
    }

    public static byte[] WriteWelcome(in Welcome welcome)
    {
        var header = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(header);
        bool hasReason = welcome is { Reason: not null, Version: > PeerVersions.First };
        writer.WriteArrayHeader(hasReason ? WelcomeFields + 1 : WelcomeFields);
        writer.Write(Magic);
        WriteIdentity(ref writer, welcome.From);
        writer.Write(welcome.Version);
        writer.Write(welcome.Refusal);
        if (hasReason)
            writer.Write((short)welcome.Reason!);
        writer.WriteRaw(welcome.History.AsSpan());
        writer.Flush();
        return header.WrittenSpan.ToArray();
    }

    public static PeerFrame WriteIdentity(PeerFrame frame, PeerIdentity self)
    {
        var writer = new MessagePackWriter(frame);
        WriteIdentity(ref writer, self);
        writer.Flush();
        return frame.Seal();
    }

    public static Hello ReadHello(in HandshakeFrame frame, string remote) =>
        Guarded(frame, remote, PeerFrameKind.Hello, reader =>
    {
        Expect(ref reader, HelloFields);
        PeerIdentity from = ReadIdentity(ref reader);
        return new Hello(
            from,
            new BrokerId(reader.ReadInt32()),
            (PeerLane)reader.ReadInt32(),
            reader.ReadInt32(),
            reader.ReadInt32(),
            Rest(reader));
    });

    public static Welcome ReadWelcome(in HandshakeFrame frame, string remote) => Guarded(
        frame, remote, PeerFrameKind.Welcome, reader =>
        {
            bool hasReason = reader.CreatePeekReader().ReadArrayHeader() > WelcomeFields;
            Expect(ref reader, hasReason ? WelcomeFields + 1 : WelcomeFields);
            Welcome welcome = new(ReadIdentity(ref reader), reader.ReadInt32(), reader.ReadString());
            RefusalReason? reason =
                hasReason ? (RefusalReason)reader.ReadInt16() : UntypedErrors.CauseOf(welcome.Refusal)?.Reason;
            return welcome with { Reason = reason, History = Rest(reader) };
        });

    public static PeerIdentity ReadIdentity(in ReceivedFrame frame, string remote) => Guarded(
        new(frame.Kind, frame.Header.ToArray(), []),
        remote,
        PeerFrameKind.Identity,
        reader => ReadIdentity(ref reader));

    /// <summary>Returns the reason for the listener to reject this dialer, or null to accept it.</summary>
    public static string? Refusal(PeerIdentity self, in Hello hello)
    {
        if (!Enum.IsDefined(hello.Lane))
            return $"unknown peer lane {(int)hello.Lane}";

        if (hello.Target != BrokerId.None && hello.Target != self.Broker)
            return $"this is broker {self.Broker}, not broker {hello.Target}";

        return hello.From.Broker == self.Broker && hello.From.Process != self.Process
            ? $"broker id {self.Broker} is already in use by this broker ({self}); choose another broker.id"
            : ClusterMismatch(self, hello.From);
    }

    /// <summary>
    /// Rejects a process while another one with the same data directory is connected, because a copy would impersonate
    /// it. A process that has exited loses its connection at once, or at the next ping.
    /// </summary>
    public static string? Twin(PeerIdentity? connected, PeerIdentity other) =>
        connected is { } first && first.Incarnation == other.Incarnation && first.Process != other.Process
            ? $"another process of broker {other.Broker} is connected with a copy of the same data directory "
                + $"({first}); stop one of them"
            : null;

    /// <summary>Returns null if the cluster ids match, or if either broker does not know its cluster yet.</summary>
    public static string? ClusterMismatch(PeerIdentity self, PeerIdentity other) =>
        self.Cluster.IsEmpty || other.Cluster.IsEmpty || self.Cluster == other.Cluster
            ? null
            : $"broker {self.Broker} belongs to cluster {self.Cluster}, "
                + $"broker {other.Broker} to cluster {other.Cluster}: one of them has the wrong metadata.voters, or "
                + "needs another data.dir, or is not part of the other's recovery";

    private delegate T Reading<T>(MessagePackReader reader);

    private static T Guarded<T>(in HandshakeFrame frame, string remote, PeerFrameKind kind, Reading<T> read)
    {
        if (frame.Kind != kind)
            throw Foreign(remote, null);

        try
        {
            return read(new MessagePackReader(frame.Header));
        }
        catch (Exception failure) when (failure is MessagePackSerializationException or EndOfStreamException
            or OverflowException or InvalidOperationException)
        {
            throw Foreign(remote, failure);
        }
    }

    private static PeerConnectionException Foreign(string remote, Exception? cause) =>
        new(PeerConnectionError.Protocol, $"{remote} does not speak the peer protocol", cause);

    private static byte[] Rest(MessagePackReader reader) => reader.Sequence.Slice(reader.Position).ToArray();

    private static void Expect(ref MessagePackReader reader, int fields)
    {
        if (reader.ReadArrayHeader() != fields || reader.ReadString() != Magic)
            throw new MessagePackSerializationException("Invalid peer handshake.");
    }

    public static void WriteIdentity(ref MessagePackWriter writer, PeerIdentity identity)
    {
        writer.WriteArrayHeader(4);
        writer.WriteGuid(identity.Cluster.Value);
        writer.Write(identity.Broker.Value);
        writer.WriteGuid(identity.Incarnation.Value);
        writer.WriteGuid(identity.Process.Value);
    }

    public static PeerIdentity ReadIdentity(ref MessagePackReader reader)
    {
        if (reader.ReadArrayHeader() != 4)
            throw new MessagePackSerializationException("Invalid peer identity.");

        return new PeerIdentity(
            new ClusterId(reader.ReadGuid()),
            new BrokerId(reader.ReadInt32()),
            new Incarnation(reader.ReadGuid()),
            new ProcessIncarnation(reader.ReadGuid()));
    }
}
