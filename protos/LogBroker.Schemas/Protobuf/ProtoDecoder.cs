using System.Buffers;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace LogBroker.Schemas;

/// <summary>
/// Writes a Protobuf message as JSON (G17, G18). Fields may come in any order and more than once, so each message is first split into a
/// list of occurrences per field. Methods return null, or the reason for a failure.
/// </summary>
internal ref struct ProtoDecoder
{
    /// <summary>Slot 0 is never used, so 0 ends a list.</summary>
    private const int None = 0;

    private readonly ReadOnlySpan<byte> _payload;
    private Slot[] _slots;
    private int _used;
    private long _stepsLeft;

    private ProtoDecoder(ReadOnlySpan<byte> payload, int outputBytesMax)
    {
        _payload = payload;
        _slots = ArrayPool<Slot>.Shared.Rent(256);
        _slots[None] = default;
        _used = 1;
        _stepsLeft = outputBytesMax;
    }

    public static string? Decode(ProtoMessage message, ReadOnlySpan<byte> payload, ref JsonOutput json)
    {
        var decoder = new ProtoDecoder(payload, json.BytesMax);
        int whole = decoder.Take(1);
        decoder._slots[whole].End = payload.Length;
        string? failure = decoder.Message(message, whole, isMerged: false, 1, ref json);
        ArrayPool<Slot>.Shared.Return(decoder._slots);
        return failure;
    }

    public static void WriteNumber(ProtoField field, ulong bits, ref JsonOutput json)
    {
        switch (field.Type)
        {
            case FieldType.Double:
                json.WriteFloat(BitConverter.UInt64BitsToDouble(bits));
                break;
            case FieldType.Float:
                json.WriteFloat(BitConverter.UInt32BitsToSingle((uint)bits));
                break;
            case FieldType.Bool:
                json.WriteBoolean(bits != 0);
                break;
            case FieldType.Uint64 or FieldType.Fixed64:
                json.WriteFormatted(bits);
                break;
            case FieldType.Enum when field.Enum!.JsonNames.TryGetValue((int)bits, out byte[]? name):
                json.Write(field.Enum.IsNull ? "null"u8 : name);
                break;
            default:
                json.WriteFormatted(field.Type switch
                {
                    FieldType.Int64 or FieldType.Sfixed64 => (long)bits,
                    FieldType.Uint32 or FieldType.Fixed32 => (uint)bits,
                    FieldType.Sint64 => WireBytes.FromZigZag(bits),
                    FieldType.Sint32 => WireBytes.FromZigZag((uint)bits),
                    _ => (int)bits,
                });
                break;
        }
    }

    private int Take(int count)
    {
        if (_slots.Length - _used < count)
        {
            Slot[] larger = ArrayPool<Slot>.Shared.Rent(Math.Max(_used + count, 2 * _slots.Length));
            _slots.AsSpan(0, _used).CopyTo(larger);
            ArrayPool<Slot>.Shared.Return(_slots);
            _slots = larger;
        }

        _slots.AsSpan(_used, count).Clear();
        _used += count;
        return _used - count;
    }

    /// <summary>Writes one occurrence, or the merge of it with those that follow it.</summary>
    private string? Message(ProtoMessage type, int occurrence, bool isMerged, int depth, ref JsonOutput json)
    {
        if (depth > SchemaLimits.RecordDepthMax || json.IsFull)
        {
            return WireBytes.TooDeep;
        }

        if ((_stepsLeft -= type.Fields.Length + type.OneofCount) < 0)
        {
            return "the record holds too many messages for its size";
        }

        int voterSets = Take(type.Fields.Length + type.OneofCount);
        for (; occurrence != None; occurrence = isMerged ? _slots[occurrence].Next : None)
        {
            if (Split(type, voterSets, _slots[occurrence].Start, _slots[occurrence].End, ref json) is { } malformed)
            {
                return malformed;
            }
        }

        string? failure = type.IsMapEntry && !isMerged && depth > 1 ? Entry(type, voterSets, depth, ref json)
            : type.Form == ProtoForm.Object ? Fields(type, voterSets, depth, ref json)
            : WellKnown(type, voterSets, depth, ref json);
        _used = voterSets;
        return failure;
    }

    private string? Split(ProtoMessage type, int voterSets, int at, int end, ref JsonOutput json)
    {
        while (at < end)
        {
            if (!ProtoWire.TryReadField(_payload[..end], ref at, out WireField found))
            {
                return WireBytes.Truncated;
            }

            int index = type.IndexOf(found.Number);
            if (index < 0)
            {
                json.HasUnknownFields = true;
                continue;
            }

            ProtoField field = type.Fields[index];
            bool isPacked = found.Wire == WireType.Sized && field.IsRepeated && field.IsNumber;
            if (found.Wire != field.Wire && !isPacked)
            {
                return json.FailIn(field.Name, "a field has another wire type than its schema gives it");
            }

            int list = voterSets + index;
            if (field.Oneof >= 0)
            {
                // The last member of a oneof clears the others.
                ref int chosen = ref _slots[voterSets + type.Fields.Length + field.Oneof].Next;
                if (chosen != None && chosen != list)
                {
                    _slots[chosen] = default;
                }

                chosen = list;
            }

            int last = _slots[list].End;
            int added = last != None && !field.IsRepeated && field.Message is null ? last : Take(1);
            _slots[added] = new Slot { Start = found.Start, End = found.End };
            if (added != last)
            {
                _slots[last == None ? list : last].Next = added;
            }

            _slots[list].End = added;
        }

        return null;
    }

    private string? Fields(ProtoMessage type, int voterSets, int depth, ref JsonOutput json)
    {
        json.Write('{');
        for (int i = 0; i < type.Fields.Length; i++)
        {
            ProtoField field = type.Fields[i];
            int first = _slots[voterSets + i].Next;
            if (first == None && field.IsRequired && json.IsCheck)
            {
                // Such a record can be shown, but generated code refuses it.
                return json.FailIn(field.Name, "the field is required");
            }

            if (first != None || !field.HasPresence)
            {
                json.Write(field.JsonKey);
                if (Field(field, first, depth, ref json) is { } failure)
                {
                    return json.FailIn(field.Name, failure);
                }

                json.Write(',');
            }
        }

        json.Close('}');
        return null;
    }

    private string? Entry(ProtoMessage type, int voterSets, int depth, ref JsonOutput json)
    {
        ReadOnlySpan<byte> quote = type.Fields[0].IsNumber ? "\""u8 : [];
        json.Write(quote);
        string? failure = Field(type.Fields[0], _slots[voterSets].Next, depth, ref json);
        json.Write(quote);
        json.Write(':');
        return failure ?? Field(type.Fields[1], _slots[voterSets + 1].Next, depth - 1, ref json);
    }

    private string? Field(ProtoField field, int first, int depth, ref JsonOutput json)
    {
        if (!field.IsRepeated)
        {
            return Single(field, first, depth, ref json);
        }

        if (depth >= SchemaLimits.RecordDepthMax)
        {
            return WireBytes.TooDeep;
        }

        json.Write(field.IsMap ? '{' : '[');
        for (int occurrence = first, index = 0; occurrence != None; occurrence = _slots[occurrence].Next, index++)
        {
            if (field.IsNumber)
            {
                for (int at = _slots[occurrence].Start, end = _slots[occurrence].End; at < end; json.Write(','))
                {
                    if (!ProtoWire.TryReadNumber(_payload[..end], ref at, field.Wire, out ulong bits))
                    {
                        return WireBytes.Truncated;
                    }

                    WriteNumber(field, bits, ref json);
                }

                continue;
            }

            if (Single(field, occurrence, depth + 1, ref json) is { } failure)
            {
                return json.FailAt(index, failure);
            }

            json.Write(',');
        }

        json.Close(field.IsMap ? '}' : ']');
        return null;
    }

    private string? Single(ProtoField field, int occurrence, int depth, ref JsonOutput json)
    {
        if (field.Message is { } message)
        {
            return Message(message, occurrence, isMerged: !field.IsRepeated, depth + 1, ref json);
        }

        if (field.Type == FieldType.String)
        {
            return json.TryWriteString(Bytes(occurrence)) ? null : WireBytes.NotUtf8;
        }

        if (field.Type == FieldType.Bytes)
        {
            json.WriteBase64(Bytes(occurrence));
        }
        else
        {
            WriteNumber(field, Bits(occurrence, field.Wire), ref json);
        }

        return null;
    }

    private string? WellKnown(ProtoMessage type, int voterSets, int depth, ref JsonOutput json)
    {
        int first = _slots[voterSets].Next;
        switch (type.Form)
        {
            case ProtoForm.Wrapper:
                return Field(type.Fields[0], first, depth, ref json);
            case ProtoForm.Decimal:
                return DecimalText.Write(Bytes(first), (int)Bits(_slots[voterSets + 2].Next, WireType.Varint), ref json);
            case ProtoForm.Value:
                for (int i = 0; i < type.Fields.Length; i++)
                {
                    if (_slots[voterSets + i].Next != None)
                    {
                        return Field(type.Fields[i], _slots[voterSets + i].Next, depth, ref json);
                    }
                }

                json.Write("null"u8);
                return null;
            default:
                long seconds = (long)Bits(first, WireType.Varint);
                int nanos = (int)Bits(_slots[voterSets + 1].Next, WireType.Varint);
                return ProtoTimes.TryWrite(type.Form, seconds, nanos, ref json) ? null : Fields(type, voterSets, depth, ref json);
        }
    }

    private readonly ReadOnlySpan<byte> Bytes(int occurrence) => _payload[_slots[occurrence].Start.._slots[occurrence].End];

    /// <summary>Returns 0 for an absent field.</summary>
    private readonly ulong Bits(int occurrence, WireType wire)
    {
        int at = 0;
        return ProtoWire.TryReadNumber(Bytes(occurrence), ref at, wire, out ulong bits) ? bits : 0;
    }

    /// <summary>
    /// An occurrence: its range, and the next occurrence. Or the list of a field: the first occurrence in <c>Next</c> and the last in
    /// <c>End</c>. Or a oneof: the list of its chosen field in <c>Next</c>.
    /// </summary>
    private struct Slot
    {
        public int Start;
        public int End;
        public int Next;
    }
}
