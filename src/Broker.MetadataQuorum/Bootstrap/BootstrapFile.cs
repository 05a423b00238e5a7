using System.Buffers.Binary;
using System.Collections.Immutable;
using Broker.Model;
using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>
/// Records that this data directory is a voter. It is stored outside the log's directory, so that it survives the loss
/// of the log: a voter that lost its votes and restarted as a new one could vote twice in a term.
/// </summary>
internal sealed class BootstrapFile(IFileSystem files, QuorumOptions options)
{
    private const int IdentitySize = 16;
    private const int EntrySize = sizeof(int) + IdentitySize;

    private string Location => options.Directory.TrimEnd(Path.DirectorySeparatorChar) + ".founders";

    public void Write(BootstrapRecord note)
    {
        byte[] content = new byte[1 + IdentitySize + note.Founders.Length * EntrySize];
        content[0] = (byte)note.Stage;
        note.Incarnation.Value.TryWriteBytes(content.AsSpan(1), bigEndian: true, out _);
        Span<byte> rest = content.AsSpan(1 + IdentitySize);
        foreach (InitialVoter founder in note.Founders)
        {
            BinaryPrimitives.WriteInt32LittleEndian(rest, founder.Broker.Value);
            founder.Incarnation.Value.TryWriteBytes(rest[sizeof(int)..], bigEndian: true, out _);
            rest = rest[EntrySize..];
        }

        SealedFile.Replace(files, Location, content);
    }

    public BootstrapRecord? Read()
    {
        if (SealedFile.Read(files, Location) is not { } content)
        {
            return null;
        }

        ImmutableArray<InitialVoter>.Builder founders = ImmutableArray.CreateBuilder<InitialVoter>();
        for (int at = 1 + IdentitySize; at + EntrySize <= content.Length; at += EntrySize)
        {
            founders.Add(new InitialVoter(
                new BrokerId(BinaryPrimitives.ReadInt32LittleEndian(content.AsSpan(at))),
                new Incarnation(new Guid(content.AsSpan(at + sizeof(int), IdentitySize), bigEndian: true))));
        }

        var incarnation = new Incarnation(new Guid(content.AsSpan(1, IdentitySize), bigEndian: true));
        return new BootstrapRecord((VoterStage)content[0], incarnation, founders.ToImmutable());
    }
}
