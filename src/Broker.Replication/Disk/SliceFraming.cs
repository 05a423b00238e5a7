using Broker.Storage;

namespace Broker.Replication;

/// <summary>Adds slices of a log to a frame, which retains their buffers until it is sent.</summary>
internal static class SliceFraming
{
    public static void AddTo(this LogSlices slices, PeerFrame frame)
    {
        for (int i = 0; i < slices.Pieces.Count; i++)
            frame.AddPayload(slices.Pieces[i]);

        SharedBuffer? held = null;
        for (int i = 0; i < slices.Frames.Count; i++)
        {
            SharedBuffer buffer = slices.Frames[i].Buffer;
            if (buffer != held)
                frame.Hold(buffer);
            held = buffer;
        }
    }
}
