using System.Globalization;

namespace Broker.Chaos.Disks;

/// <summary>A bit that is not as it was written.</summary>
internal sealed class FlippedBit
{
    private readonly string _file;
    private readonly long _position;
    private readonly int _wrong;

    private FlippedBit(string file, long position, int wrong) => (_file, _position, _wrong) = (file, position, wrong);

    /// <summary>Whether the byte is another one by now, or its file is gone.</summary>
    public bool IsMended
    {
        get
        {
            try
            {
                using FileStream stream = new(
                    _file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
                stream.Position = _position;
                return stream.ReadByte() != _wrong;
            }
            catch (IOException)
            {
                return true;
            }
        }
    }

    public static FlippedBit In(string file, Random dice, long from = 0)
    {
        using FileStream stream = new(file, FileMode.Open);
        long position = dice.NextInt64(from, stream.Length);
        stream.Position = position;
        int wrong = stream.ReadByte() ^ (1 << dice.Next(8));
        stream.Position = position;
        stream.WriteByte((byte)wrong);
        return new FlippedBit(file, position, wrong);
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"byte {_position} of {_file}");
}
