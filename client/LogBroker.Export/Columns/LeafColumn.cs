using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using LogBroker.Protocol;
using ParquetSharp;
using ParquetSharp.Schema;

namespace LogBroker.Export.Columns;

/// <summary>A column that holds values, and the levels of its values and nulls.</summary>
internal abstract class LeafColumn : Column
{
    private readonly PooledList<short> _definitions = new();
    private readonly PooledList<short> _repetitions = new();
    private readonly Func<LogicalType> _annotation;
    private readonly RowGroupSize _size;
    private readonly bool _isRepeated;
    private readonly short _nullDefinition;

    protected LeafColumn(ColumnPlace place, PhysicalType physical, Func<LogicalType> annotation)
        : base(place)
    {
        _annotation = annotation;
        _size = place.Size;
        _isRepeated = place.Repetition > 0;
        _nullDefinition = (short)(place.Definition - 1);
        Physical = physical;
        Leaves = [this];
    }

    public PhysicalType Physical { get; }

    public override LeafColumn[] Leaves { get; }

    /// <summary>The length of each value of <see cref="PhysicalType.FixedLenByteArray"/>.</summary>
    protected virtual int FixedLength => -1;

    public override Node ToNode()
    {
        using LogicalType type = _annotation();
        return new PrimitiveNode(Place.Name, Place.Kind, type, Physical, FixedLength);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddLevels(short repetition, short definition)
    {
        _definitions.Add(definition);
        if (_isRepeated)
        {
            _repetitions.Add(repetition);
        }

        _size.Bytes += 2 * sizeof(short);
    }

    public sealed override void AddNull(short repetition) => AddLevels(repetition, _nullDefinition);

    /// <summary>Writes the column's chunk of a row group.</summary>
    public abstract void WriteTo(ColumnWriter writer);

    /// <summary>Empties the column, and returns its memory.</summary>
    public virtual void Clear()
    {
        _definitions.Dispose();
        _repetitions.Dispose();
    }

    protected void OnValue(short repetition, int bytes)
    {
        AddLevels(repetition, Place.Definition);
        _size.Bytes += bytes;
    }

    protected void Write<T>(ColumnWriter writer, ReadOnlySpan<T> values)
        where T : unmanaged =>
        ((ColumnWriter<T>)writer).WriteBatch(_definitions.Count, _definitions.Items, _repetitions.Items, values);
}

/// <summary>Booleans, integers or floating-point numbers.</summary>
internal sealed class ValueColumn<T>(ColumnPlace place, PhysicalType physical, Func<LogicalType> annotation)
    : LeafColumn(place, physical, annotation)
    where T : unmanaged
{
    private readonly PooledList<T> _values = new();

    public void Add(T value, short repetition)
    {
        _values.Add(value);
        OnValue(repetition, Unsafe.SizeOf<T>());
    }

    public void AddOrNull(T? value)
    {
        if (value is { } some)
        {
            Add(some, 0);
        }
        else
        {
            AddNull(0);
        }
    }

    public override void WriteTo(ColumnWriter writer) => Write<T>(writer, _values.Items);

    public override void Clear()
    {
        base.Clear();
        _values.Dispose();
    }
}

/// <summary>Bytes, or text in valid UTF-8.</summary>
internal sealed class BytesColumn(ColumnPlace place, Func<LogicalType> annotation) : LeafColumn(place, PhysicalType.ByteArray, annotation)
{
    private readonly PooledList<byte> _bytes = new();
    private readonly PooledList<ByteArray> _values = new();

    public void Add(ReadOnlySpan<byte> value, short repetition)
    {
        _bytes.Add(value);
        _values.Add(new ByteArray(IntPtr.Zero, value.Length));
        OnValue(repetition, value.Length + Unsafe.SizeOf<ByteArray>());
    }

    public void AddOrNull(OptionalBytes value, short repetition = 0)
    {
        if (value.IsNull)
        {
            AddNull(repetition);
        }
        else
        {
            Add(value.Span, repetition);
        }
    }

    public override unsafe void WriteTo(ColumnWriter writer)
    {
        // Arrow takes a null pointer for a missing minimum, so even empty values need memory to point to.
        _bytes.Add((byte)0);
        fixed (byte* start = _bytes.Items)
        {
            byte* next = start;
            foreach (ref ByteArray value in _values.Items)
            {
                value = new ByteArray((IntPtr)next, value.Length);
                next += value.Length;
            }

            Write<ByteArray>(writer, _values.Items);
        }
    }

    public override void Clear()
    {
        base.Clear();
        _bytes.Dispose();
        _values.Dispose();
    }
}

/// <summary>Decimals with too many digits for a <see cref="long"/>.</summary>
internal sealed class WideDecimalColumn(ColumnPlace place, Func<LogicalType> annotation)
    : LeafColumn(place, PhysicalType.FixedLenByteArray, annotation)
{
    private readonly PooledList<Int128> _bigEndian = new();

    protected override int FixedLength => Unsafe.SizeOf<Int128>();

    public void Add(Int128 unscaled, short repetition)
    {
        _bigEndian.Add(BinaryPrimitives.ReverseEndianness(unscaled));
        OnValue(repetition, FixedLength);
    }

    public override unsafe void WriteTo(ColumnWriter writer)
    {
        using var values = new PooledList<FixedLenByteArray>();
        fixed (Int128* start = _bigEndian.Items)
        {
            for (int i = 0; i < _bigEndian.Count; i++)
            {
                values.Add(new FixedLenByteArray((IntPtr)(start + i)));
            }

            Write<FixedLenByteArray>(writer, values.Items);
        }
    }

    public override void Clear()
    {
        base.Clear();
        _bigEndian.Dispose();
    }
}
